// The search by name or bare number lists no patient files, and follows their changes.
import t from 'tap'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { PatientStore } from '../../custodian/patients/patient-store.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { testDirectory } from '../helpers/directory.ts'

const account = (n) => new Uint8Array(32).fill(n)
const person = (name, value) =>
  toIdentity({ names: [name], identifiers: [{ system: 'urn:example:mrn', value }] })

t.test('searches do not list the files, and see later changes', async (t) => {
  const store = new PatientStore({ directory: testDirectory(t) }, account(9))
  await store.start()
  await store.claim(account(1), person('Ida Reyes', 'A-1'), 'add')
  const found = async (text) => (await store.search(text)).map((each) => each.account[0])
  const { prototype } = EncryptedFiles
  const scans = t.capture(prototype, 'entries', prototype.entries)
  t.same(await Promise.all(['a-1', 'Reyes', '0101', 'A-2'].map(found)), [[1], [1], [1], []])
  t.equal(scans().length, 0)

  await store.claim(account(2), person('Tom Lund', 'A-2'), 'add')
  await store.claim(account(1), person('Ida Berg', 'A-3'), 'replace')
  scans()
  t.same(await Promise.all(['A-2', 'Berg', 'Reyes', 'A-1'].map(found)), [[2], [1], [], []])
  t.equal(scans().length, 0)

  await store.erase([account(2)], (error) => t.error(error))
  t.same(await found('Lund'), [])
})

t.test('a birth date finds one among more namesakes than a search gives', async (t) => {
  const store = new PatientStore({ directory: testDirectory(t) }, account(99))
  await store.start()
  const all = [1, 2, 3, 4, 5, 6, 7, 8, 9]
  for (const n of all)
    await store.claim(
      account(n),
      { ...person('Ida Reyes', `A-${n}`), birthDates: [`198${n}-03-04`] },
      'add',
    )
  t.ok((await store.search('Reyes')).length < all.length)
  for (const n of all)
    t.same(
      (await store.search(`Reyes born 198${n}-03-04`)).map((each) => each.account[0]),
      [n],
    )
  t.same(await store.search('Lund born 1981-03-04'), [])
})

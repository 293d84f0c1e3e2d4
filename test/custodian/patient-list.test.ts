// The search by name or bare number reads the patients' files once, and follows their changes.
import t from 'tap'
import { toIdentity } from '../../custodian/patient-identity.ts'
import { PatientStore } from '../../custodian/patient-store.ts'
import { EncryptedFiles } from '../../vault/disk/encrypted-files.ts'
import { testDirectory } from '../helpers/directory.ts'

const account = (n) => new Uint8Array(32).fill(n)
const person = (name, value) =>
  toIdentity({ names: [name], identifiers: [{ system: 'urn:example:mrn', value }] })

t.test('searches share one reading of the files, and see later changes', async (t) => {
  const store = new PatientStore({ directory: testDirectory(t) }, account(9))
  await store.start()
  await store.claim(account(1), person('Ida Reyes', 'A-1'), 'add')
  const found = async (text) => (await store.search(text)).map((each) => each.account[0])
  const { prototype } = EncryptedFiles
  const scans = t.capture(prototype, 'entries', prototype.entries)
  t.same(await Promise.all(['a-1', 'Reyes', '0101', 'A-2'].map(found)), [[1], [1], [1], []])
  t.equal(scans().length, 1)

  await store.claim(account(2), person('Tom Lund', 'A-2'), 'add')
  await store.claim(account(1), person('Ida Berg', 'A-3'), 'replace')
  scans()
  t.same(await Promise.all(['A-2', 'Berg', 'Reyes', 'A-1'].map(found)), [[2], [1], [], []])
  t.equal(scans().length, 0)

  await store.erase([account(2)], (error) => t.error(error))
  t.same(await found('Lund'), [])
})

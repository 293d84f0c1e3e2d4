// Names that are cut short or mistyped, against those of twins, with generated patients.
import { bytes32 } from '../helpers/contract-world.ts'
import { testDirectory } from '../helpers/directory.ts'
import t from 'tap'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { isShortFor } from '../../custodian-api/patients/similar-names.ts'
import { findLikelyDuplicates } from '../../custodian/patients/likely-duplicates.ts'
import { PatientStore } from '../../custodian/patients/patient-store.ts'
import { listUnusedNames, readShownIdentity } from '../../institution/identity/name-in-use.ts'
import { withFullName } from '../../institution/identity/short-name.ts'
import { SeededRandom } from '../../interop/fhir/seeded-random.ts'
import { toHex } from '../../primitives/bytes.ts'

const GIVEN = ['Katherine', 'Jacqueline', 'Christopher', 'Maximilian', 'Françoise', 'Ida']
const FAMILY = [
  'Marsh',
  'Featherstonehaugh',
  'Müller-Lüdenscheidt',
  "O'Shaughnessy",
  'van der Westhuizen',
]
const TWINS = [
  ['Daniel', 'Daniela'],
  ['Daniel', 'Danielle'],
  ['Gabriel', 'Gabriella'],
  ['Ann', 'Annabel'],
  ['Alexand', 'Alexandra'],
  ['Alexand', 'Alexander'],
  ['Alexande', 'Alexandra'],
  ['Mario', 'Maria'],
  ['Baby A', 'Baby B'],
  ['Maria Jose', 'Maria Luisa'],
]

t.test('a name is recognised at any usual width of its fields, and a twin at none', async (t) => {
  const random = new SeededRandom(6106)
  const wrong = []
  for (let run = 0; run < 2000; run++) {
    const given = random.pick(GIVEN)
    const family = random.pick(FAMILY)
    const cut = (part) => part.slice(0, random.between(8, 20)).toUpperCase()
    const sent = `${cut(given)} ${random.pick(['', 'R ', 'ROB '])}${cut(family)}`
    const full = `${given} Robin ${family}`
    if (!isShortFor(sent, full) || isShortFor(full, sent)) wrong.push([sent, full])
    const [one, other] = random.pick(TWINS)
    if (isShortFor(`${one} ${cut(family)}`, `${other} ${family}`)) wrong.push([one, other])
  }
  t.same(wrong.slice(0, 5), [])
})

t.test('the planted duplicates are suggested, and no twin or erased patient', async (t) => {
  const random = new SeededRandom(6107)
  const patients = new PatientStore({ directory: testDirectory(t) }, bytes32('master'))
  await patients.start()
  let count = 0
  async function admit(name, born) {
    const account = bytes32(`patient ${count++}`)
    await patients.claim(account, toIdentity({ names: [name], birthDates: [born] }), 'confirm')
    return account
  }
  const nameOf = (pair) => pair.map(toHex).sort().join()
  const planted = []
  for (const [at, twins] of TWINS.entries()) {
    const year = 1900 + at * 12 + random.below(12)
    const born = `${year}-03-11`
    const given = random.pick(GIVEN)
    const family = random.pick(FAMILY)
    const variants = [
      [`${given} Robin ${family}`.toUpperCase(), born],
      [`${given.slice(0, 8)} ${family.slice(0, 10)}`, born],
      [`${given} ${family.slice(0, -1)}x`, born],
      [`${given} ${family}`, `${year}-11-03`],
    ]
    const [name, date] = variants[at % variants.length]
    planted.push([await admit(`${given} ${family}`, born), await admit(name, date)])
    await admit(`${given} ${family}`, `${year}-07-20`)
    for (const twin of twins) await admit(`${twin} ${family}`, born)
  }
  await patients.erase([planted.pop()[0]], t.error)
  const { pairs, next } = await findLikelyDuplicates(patients.everyone, 9999)
  t.same(pairs.map(nameOf), planted.map(nameOf).reverse(), 'the youngest come first')
  t.equal(next, null)
  for (const store of patients.stores) store.stop()
})

t.test('a cut name is accepted beside a duplicate, but never beside a twin', async (t) => {
  const identityOf = (value, ...names) =>
    toIdentity({ identifiers: [{ system: 'urn:mrn', value }], names, birthDates: ['1979-03-25'] })
  const holder = { account: bytes32('holder'), identity: identityOf('1', 'Christiane Mae Stone') }
  const bundle = Buffer.from('{"entry":[{"resource":{"resourceType":"Patient"}}]}')
  const sent = { claim: identityOf('1', 'CHRISTIA STONE'), conversion: { type: 'ORU', bundle } }
  const client = { callSigned: async () => ({}) }
  async function isAcceptedBeside(...names) {
    const other = { account: bytes32('other'), identity: identityOf('2', ...names) }
    const custodian = {
      contactDetails: async () => undefined,
      findByName: async () => [holder.account, other.account],
      patient: async (account) => (account === holder.account ? holder : other),
    }
    return (await withFullName({ client, custodian }, sent, [holder])) !== sent
  }
  t.ok(await isAcceptedBeside('Christiane Stone'))
  t.notOk(await isAcceptedBeside('Christiana Stone'))
  t.notOk(await isAcceptedBeside('Christiana Stone', 'Christiane Stone'), 'once mixed up with her')
})

t.test('staff see the name in use first, wherever the sender lists it', async (t) => {
  const nora = (family, rest) => ({ given: ['Nora'], family, ...rest })
  async function shown(...name) {
    const custodian = {
      identity: async () => ({ names: ['Nora Hask', 'Nora Vale'] }),
      unusedNames: async () => listUnusedNames({ name }, Date.UTC(2026, 0)),
    }
    return (await readShownIdentity(custodian, bytes32('nora'))).names[0]
  }
  for (const former of [{ period: { end: '2018-06-01' } }, { use: 'maiden' }, { use: 'old' }])
    t.equal(await shown(nora('Hask', former), nora('Vale')), 'Nora Vale')
  t.equal(await shown(nora('Hask', { use: 'maiden' }), nora('Vale'), nora('Hask')), 'Nora Hask')
  t.equal(await shown(nora('Vale')), 'Nora Hask', 'a correction in the index holds')
})

// Duplicates and dead patients' identifiers at one institution, and the review queue.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import t from 'tap'
import { nextStep } from '../../cli/support/next-step.ts'
import { institutionAccount } from '../../client/account.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { enrolPatient } from '../../institution/enrolment/enrolment.ts'
import { withImportPlan } from '../../institution/ingest/fhir-import-plan.ts'
import { claimIdentity } from '../../institution/enrolment/identity-check.ts'
import { routePatients } from '../../institution/identity/import-routing.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { createSigner, ed25519KeyId } from '../../primitives/signature.ts'
import { FakeNode, seed } from '../client/fake-node.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { openDoor } from '../helpers/custodian-door.ts'

t.setTimeout(290_000)
const SSN = 'http://hl7.org/fhir/sid/us-ssn'
const person = (value, more = {}) => toIdentity({ identifiers: [{ system: SSN, value }], ...more })
const card = (name) => ({
  signKey: ed25519KeyId(createSigner(bytes32(`sign ${name}`)).publicKey),
  sealKey: bytes32(`seal ${name}`),
  tagKey: bytes32(`tag ${name}`),
})

async function open(t) {
  const { keys, client: door } = await openDoor(t)
  const node = new FakeNode()
  const account = institutionAccount(node.chain, 1, seed(1), seed(1))
  const client = createClient({ transport: node, chain: chainFromGenesis(node.genesis), account })
  const desk = { member: 1, client, custodian: door, door }
  const source = { system: 'urn:test', value: 'ehr' }
  return {
    keys,
    door,
    enrol: (name, identity, samePerson = false) =>
      enrolPatient(desk, card(name), identity, samePerson),
    sent: () => node.calls.filter((method) => method === 'tx_send').length,
    decide: ({ review }, status) => door.reviews('decide', { id: fromHex(review), status }),
    async route(t, patients, options = {}) {
      const lines = patients.map((each) => JSON.stringify({ resourceType: 'Patient', ...each }))
      const file = join(t.testdir({ 'p.ndjson': lines.join('\n') }), 'p.ndjson')
      return withImportPlan([file], { labeller: createLabeller() }, (plan) =>
        routePatients(desk, plan, { source, ...options }),
      )
    },
  }
}

async function stopped(t, attempt, reason, status = 'pending') {
  const error = await attempt.then(
    () => undefined,
    (thrown) => thrown,
  )
  t.match(error, { code: 'PATIENT_MISMATCH', details: { reason, status } })
  return error.details
}

t.test('a duplicate is stopped before any account exists, until it is approved', async (t) => {
  const { enrol, door, sent, decide, keys } = await open(t)
  const ana = await enrol('ana', person('999-12-3456'))
  const copy = person('999 12 3456', { names: ['Eve Marsh'] })
  const first = await stopped(t, enrol('eve', copy), 'duplicate')
  t.notMatch(JSON.stringify(first), /999\W?12\W?3456|Marsh/)
  t.same(await stopped(t, enrol('eve', copy), 'duplicate'), first, 'one review for both attempts')
  t.match(await door.reviews('list', {}), {
    length: 1,
    0: { account: null, others: [ana.account], identity: copy },
  })
  await decide(first, 'rejected')
  await stopped(t, enrol('eve', copy), 'duplicate', 'rejected')
  t.equal(sent(), 1)

  await decide(first, 'approved')
  await stopped(t, enrol('mallory', copy), 'duplicate')
  await enrol('ben', person('7'))
  const more = { ...copy, identifiers: [...copy.identifiers, { system: SSN, value: '7' }] }
  await stopped(t, enrol('eve', more), 'duplicate')
  const eve = await enrol('eve', copy)
  t.same(await door.identity(eve.account), copy)
  t.same(await door.identity(ana.account), person('999-12-3456'), 'nothing is merged')
  t.match(await enrol('eve', copy), { account: eve.account, isNew: false })
  t.equal(await decide({ review: '00'.repeat(6) }, 'approved'), null)

  await keys.reviews.erase([eve.account], t.fail)
  t.equal((await door.reviews('list', {})).length, 2)
  await keys.reviews.erase([ana.account], t.fail)
  t.same(await door.reviews('list', {}), [])
})

t.test('the same person closes their own review, and no other', async (t) => {
  const { enrol, door } = await open(t)
  await enrol('ana', person('1'))
  const own = await stopped(t, enrol('eve', person('1')), 'duplicate')
  const hint = nextStep('PATIENT_MISMATCH', own)
  t.match(hint, new RegExp(`review approve ${own.review}.*--same-person`))
  t.notMatch(hint, /import|file/)
  const other = await stopped(t, enrol('mallory', person('1')), 'duplicate')
  const { account } = await enrol('eve', person('1'), true)
  const reviewOf = async ({ review }) =>
    (await door.reviews('list', {})).find(({ id }) => toHex(id) === review)
  t.match(await reviewOf(own), { status: /^approved$/, account })
  t.match(await reviewOf(other), { status: 'pending', account: null })

  const ben = await enrol('ben', toIdentity({ names: ['Ben Marsh'] }))
  const later = await stopped(t, claimIdentity(door, ben.account, person('1'), 'add'), 'duplicate')
  await claimIdentity(door, ben.account, person('1'), 'confirm')
  t.match(await reviewOf(later), { status: /^approved$/ })
})

t.test('an import records a death, which only a review overrides', async (t) => {
  for (const death of [{ deceasedBoolean: true }, { deceasedDateTime: '2020-02-03' }]) {
    const { enrol, sent, decide, route, door } = await open(t)
    const { account } = await enrol('ana', person('1'))
    const patient = { id: 'a', identifier: [{ system: SSN, value: '1' }] }
    await route(t, [{ ...patient, deceasedBoolean: false }])
    t.equal((await door.identity(account)).deceased, false)
    const duplicate = await stopped(t, enrol('eve', person('1')), 'duplicate')
    await decide(duplicate, 'approved')

    await route(t, [{ ...patient, ...death }])
    await stopped(t, enrol('eve', person('1')), 'deceased')
    const review = await stopped(t, enrol('eve', person('1'), true), 'deceased')
    t.equal(sent(), 1)
    await decide(review, 'approved')
    const eve = await enrol('eve', person('1'))
    t.same(await door.identity(eve.account), person('1'))
  }
})

t.test('stating an identifier later is stopped in the same way', async (t) => {
  const { enrol, door, decide } = await open(t)
  await enrol('ana', person('1'))
  await enrol('ben', person('2', { deceased: true }))
  const { account } = await enrol('eve', toIdentity({ names: ['Eve Marsh'] }))
  const state = (value, mode) => claimIdentity(door, account, person(value), mode)
  await stopped(t, state('2', 'confirm'), 'deceased')
  const review = await stopped(t, state('1', 'replace'), 'duplicate')
  t.same(await door.identity(account), toIdentity({ names: ['Eve Marsh'] }))
  await decide(review, 'approved')
  await state('1', 'replace')
  t.same(await door.identity(account), person('1'))
})

const table = corpusPath('fhir/patients_flat.csv')

t.test('look-alikes stay apart', { skip: table === undefined && CORPUS_ABSENT }, async (t) => {
  const rows = parse(readFileSync(table), { columns: true })
  const alike = Map.groupBy(rows, ({ birthDate, gender }) => `${birthDate} ${gender}`)
  const groups = [...alike.values()].filter((group) => group.length > 1)
  t.equal(groups.length, 63)
  // The table has no names, so all get the same one, which is the hardest case.
  const patients = groups.flat().map(({ id, birthDate, gender, deceased }) => ({
    id,
    birthDate,
    gender,
    deceasedBoolean: deceased === '1',
    name: [{ given: ['Sam'], family: 'Smith' }],
    identifier: [{ system: SSN, value: id }],
  }))
  const { enrol, door, route } = await open(t)
  const accounts = {}
  for (const { id, birthDate, deceasedBoolean: deceased } of patients) {
    const identity = person(id, { names: ['Sam Smith'], birthDates: [birthDate], deceased })
    accounts[id] = toHex((await enrol(id, identity)).account)
  }
  t.equal(new Set(Object.values(accounts)).size, patients.length)
  const { routes } = await route(t, patients)
  t.same(
    Object.fromEntries(routes.map((each) => [each.patient.sourceIds[0], toHex(each.subject)])),
    accounts,
  )
  t.same(await door.reviews('list', {}), [])
})

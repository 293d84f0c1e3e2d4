// A visit that was filed under the wrong patient moves (A45), and a shortened name is recognised.
// An erasure follows moves and merges.
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { mergeAccounts, withdrawRecords } from '../../../client/actions/all.ts'
import { erasePatient, eraseRecords, listErasures } from '../../../client/actions/erasure/erase.ts'
import { listWithdrawals, reopenRecords } from '../../../client/actions/erasure/reopen-records.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { signDecision } from '../../../custodian-api/messages/reviews.ts'
import { levelOf, readStoredChart } from '../../../institution/charts/stored-chart.ts'
import { resolvePatient } from '../../../institution/identity/resolve.ts'
import { sendLabels } from '../../../institution/writes/close-entries.ts'
import { SeededRandom } from '../../../interop/fhir/seeded-random.ts'
import { convertMessage } from '../../../interop/hl7v2/convert.ts'
import { readGovernanceKey } from '../../../keystore/governance-key.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { flagsOf, tagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { obx, segment } from '../../helpers/inputs/hl7v2.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { undoErasure } from '../../../client/actions/erasure/waiting-erasures.ts'
import { eventually } from '../../helpers/dev.ts'
import { skipDelay } from '../../helpers/scenes/erasure.ts'
import { createWallet } from '../../../client/wallet.ts'
import { claimAccount } from '../../../institution/enrolment/unclaimed.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { saveWallet } from '../../../keystore/wallet-store.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { testDirectory } from '../../helpers/directory.ts'
import {
  admission,
  LINES,
  message,
  move,
  pv1,
  result,
  startMovedVisitsScene,
} from './moved-visits-scene.ts'
import { importUnderOtherSources } from './other-source-steps.ts'

t.setTimeout(0)
t.jobs = 8
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 600_000 })
const scene = await startMovedVisitsScene(t)
const { network, fhir, folderOf, hospital, post, ingest, overMllp } = scene
const { asFile, register, twoPatients, chartOf, linesOf, textOf, entryOf } = scene

t.test('a poller is told that a result has left the wrong chart', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  await ingest(admission(nora, 'V7'), result(nora, 'V7', 'K7', 6.8))
  const [{ id, meta }] = await chartOf(nora, 'Observation')
  await ingest(move(nora, tom, 'V7'))
  const { json } = await fhir(
    1,
    'GET',
    `Observation/_history?_since=${meta.lastUpdated}&_count=100`,
  )
  const entries = json.entry.filter(({ fullUrl }) => fullUrl?.endsWith(id))
  t.same(
    entries.map(({ request }) => request),
    [{ method: 'DELETE', url: `Observation/${id}` }],
  )
})

const config = loadCustodianConfig(`${folderOf(1)}/custodian.yaml`)
const governanceKey = await readGovernanceKey(`${folderOf(1)}/governance.json`, undefined, config)
/** As `stele record reopen` does it. */
async function reopen({ subject }) {
  const withdrawals = await listWithdrawals(hospital.client, { subject })
  await hospital.door.eraseFirstCopies({ subject })
  await reopenRecords(hospital.client, withdrawals, { governanceKey })
}
async function eraseEverything({ subject }) {
  const { erasures } = await erasePatient(hospital.client, { subject })
  await skipDelay(hospital.client, folderOf(1), erasures[0].id)
}
function awaitReview({ id }) {
  const find = async () =>
    (await hospital.door.erasureReviews({})).find(({ about }) => toHex(about) === id)
  return eventually(find, Boolean)
}
async function eraseLines(person, ...lines) {
  const found = (await chartOf(person)).filter((it) => lines.includes(LINES[it.resourceType]?.(it)))
  await eraseRecords(
    hospital.client,
    found.map(({ id }) => fromHex(id)),
    { subject: person.subject },
  )
}

t.test('erasing everything reaches her first copies, and no others', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  const sam = await register('Alder^Sam')
  await asFile(admission(nora, 'V7'), result(nora, 'V7', 'K1', 81.25), admission(nora, 'V8'))
  await asFile(move(nora, tom, 'V7'), move(nora, sam, 'V8'))
  await eraseEverything(tom)
  await eventually(
    () => listErasures(hospital.client, { subject: nora.subject }),
    (all) => all.length > 0,
  )
  await reopen(nora)
  t.same(await linesOf(nora), ['DV8', 'V8'])
  t.notMatch(await textOf(nora), /81\.25|V7/)
})

t.test('erasing one record follows two moves, and a twin', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  const sam = await register('Alder^Sam')
  await asFile(...[1, 2, 3].map((n) => result(nora, 'V7', `K${n}`, 80.25 + n)))
  await asFile(result(tom, 'V7', 'K2', 4, 'C'), move(nora, tom, 'V7'), move(tom, sam, 'V7'))
  await eraseLines(sam, 'K1=81.25', 'K2=4')
  await reopen(nora)
  const text = await textOf(nora)
  t.notMatch(text, /8[12]\.25/)
  t.match(text, '83.25')
})

t.test('staff can keep the first copy after a mistaken move', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  const { subject } = nora
  await asFile(admission(nora, 'V7'), move(nora, tom, 'V7'))
  await eraseLines(tom, 'DV7')
  await hospital.door.eraseFirstCopies({ subject })
  const [{ id }] = await listErasures(hospital.client, { subject })
  await undoErasure(hospital.client, id, { governanceKey })
  await reopen(nora)
  await eraseEverything(tom)
  await hospital.door.eraseFirstCopies({ subject })
  t.same(await linesOf(nora), ['DV7', 'V7'])
})

t.test('staff decide on each account that is merged with an erased one', long(), async (t) => {
  const [nora, ...others] = await Promise.all([1, 2, 3, 4].map(() => register('Quill^Nora')))
  const [duplicate, stranger, returned] = others
  for (const [at, each] of others.entries()) {
    await ingest(admission(each, `V${at}`))
    await mergeAccounts(hospital.client, { from: each.subject, into: nora.subject })
  }
  const read = async ({ id }) => (await fhir(1, 'GET', `Patient/${id}/$everything`)).text
  t.match(await read(duplicate), 'Illness V0')
  await eraseEverything(nora)
  for (const each of others) t.notMatch(await read(each), /Illness|Quill/)
  await ingest(admission(returned, 'V9'))

  async function decide(person, status) {
    const { id } = await awaitReview(person)
    return hospital.door.decideErasureReview(
      signDecision(hospital.client.signer().signer, { id, status }),
    )
  }
  await decide(stranger, 'rejected')
  t.equal(await decide(stranger, 'approved'), null, 'the question no longer stands')
  t.same(await linesOf(stranger), ['DV1', 'V1'])
  await decide(returned, 'approved')
  t.same(await linesOf(returned), ['DV9', 'V9'], 'her new care stays')
  await decide(duplicate, 'approved')
  t.match(await listErasures(hospital.client, { subject: duplicate.subject }), [{ all: true }])
})

t.test('the commands tell her what waits, and ask staff', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  const duplicate = await register(tom.name, 'M')
  const wallet = createWallet({ chain: hospital.client.chain.id })
  wallet.addRelation(1)
  const { signer, sealKeys } = wallet.keys(0)
  const keys = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey }
  await claimAccount(hospital.client, { account: tom.subject, ...keys })
  wallet.setAccount(0, tom.subject, { checked: true })
  const folder = testDirectory(t)
  await saveWallet(`${folder}/tom.json`, wallet, tom.number, { cost: KEYSTORE_TEST_COST })
  writeFileSync(`${folder}/passphrase`, tom.number)
  const commands = new CommandLine(folder, {})
  t.teardown(() => commands.stop())
  async function stele(...args) {
    const { code, stdout, stderr } = await commands.run(...args)
    if (code !== 0) throw new Error(stderr)
    return stdout
  }
  const asStaff = (...args) => stele(...args, '--config', `${folderOf(1)}/custodian.yaml`)
  const nodes = ['--genesis', `${network.directory}/genesis.json`, '--rpc', network.nodes[0].rpc]
  const asTom = [...nodes, '--wallet', 'tom.json', '--passphrase-file', 'passphrase']

  await asFile(admission(duplicate, 'V1'), admission(nora, 'V7'), result(nora, 'V7', 'K1', 81.25))
  await ingest(message('ADT^A40', tom, `MRG|${duplicate.number}`), move(nora, tom, 'V7'))
  t.match(
    await stele('patient', 'erase', '--yes', ...asTom),
    `${duplicate.id} is closed to everyone, but not erased yet`,
  )
  const governance = ['--governance', `${folderOf(1)}/governance.json`, '--yes']
  await asStaff('record', 'reopen', '--subject', nora.id, ...governance)
  t.notMatch(await textOf(nora), /81\.25|V7/)

  const { id } = await awaitReview(duplicate)
  t.match(await asStaff('identity', 'review', 'list'), `review approve ${toHex(id)}`)
  await asStaff('identity', 'review', 'approve', toHex(id))
  t.match(await listErasures(hospital.client, { subject: duplicate.subject }), [{ all: true }])
})

t.test('all of a visit moves, and nothing of the wrong patient', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  await ingest(
    admission(nora, 'V1'),
    admission(nora, 'V7', 'NK1|1|Quill^Bram', 'AL1|1|DA|PEN^Penicillin'),
    message('ORM^O01', nora, pv1('V7'), 'ORC|NW||K7', 'OBR|1||K7|K7^K7^L'),
    result(nora, '', 'K7', 6.8),
    message(
      'MDM^T02',
      nora,
      pv1('V8'),
      segment('TXA', { 2: 'DS', 12: 'L1' }),
      obx('TX', 'Medlar letter'),
    ),
    message('SIU^S12', nora, pv1('V7')).replace(
      '\r',
      '\rSCH|A1|A1|||||Medlar clinic||||^^30^202503200900\r',
    ),
    message('DFT^P03', nora, pv1('V7'), 'FT1|1|Medlar charge'),
  )
  const visit = (await chartOf(nora, 'Encounter')).find((it) => it.identifier[0].value === 'V7')
  await fhir(1, 'POST', 'Condition', {
    resourceType: 'Condition',
    code: { coding: [{ system: 'urn:test:codes', code: 'typed' }] },
    subject: { reference: `Patient/${nora.id}`, display: 'Nora Quill' },
    encounter: { reference: `Encounter/${visit.id}` },
  })
  const [{ id }] = await chartOf(nora, 'Observation')
  const entry = await entryOf(nora, id)
  const labels = { ...decodeFlags(flagsOf(entry)), tags: tagsOf(entry), kinds: entry.labels.kinds }
  await sendLabels(hospital, await readStoredChart(hospital, nora.subject), [
    { ...labels, record: fromHex(id), confidentiality: 'V' },
  ])

  t.equal(await overMllp(move(nora, tom, 'V7', 'V8')), 'AA MESSAGE_PARTLY_MOVED', 'the allergy')
  await ingest(`${result(nora, 'V7', 'K8', 140)}\rAL1|1|DA|PEN^Penicillin`)
  t.same(await linesOf(nora), ['DV1', 'V1', 'allergy'])
  t.notMatch(await textOf(nora), /V7|V8|K7|K8|Medlar/)
  for (const path of ['', '/_history', '/_history/1'])
    t.match(String((await fhir(1, 'GET', `Observation/${id}${path}`)).status), /404|410/)
  t.same(await linesOf(tom), [
    'DV7',
    'K7=6.8',
    'K8=140',
    'V7',
    'report of 1',
    'report of 1',
    'typed',
  ])
  const text = await textOf(tom)
  t.notMatch(
    text,
    new RegExp(
      `Quill|Penicillin|${nora.number.slice(0, 36)}|${nora.id.slice(0, 32)}|"reference":"urn`,
    ),
  )
  for (const words of [
    'Medlar letter',
    'Medlar charge',
    'DG1|1',
    '"Appointment"',
    'ServiceRequest',
  ])
    t.match(text, words)

  const moved = (await chartOf(tom, 'Observation')).find((it) => it.valueQuantity.value === 6.8)
  t.equal(levelOf(await entryOf(tom, moved.id)), 'V')
  await withdrawRecords(hospital.client, {
    subject: tom.subject,
    records: [fromHex(moved.id)],
    reason: 'entered-in-error',
  })
  t.notMatch(await textOf(tom), '|6.8|', 'its original still closes with it')
})

t.test('what was erased or withdrawn does not come back by moving', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  await asFile(
    admission(nora, 'V7'),
    result(nora, 'V7', 'K1', 71.25),
    result(nora, 'V7', 'K2', 72.25),
  )
  const chart = await chartOf(nora)
  const recordOf = (line) => fromHex(chart.find((it) => LINES[it.resourceType]?.(it) === line).id)
  const { subject } = nora
  await eraseRecords(hospital.client, ['K1=71.25', 'V7'].map(recordOf), { subject })
  await withdrawRecords(hospital.client, {
    subject,
    records: [recordOf('K2=72.25')],
    reason: 'entered-in-error',
  })
  await asFile(
    move(nora, tom, 'V7'),
    result(nora, 'V7', 'K1', 73.25, 'C'),
    result(nora, 'V7', 'K2', 72.25),
  )
  t.notMatch(await textOf(tom), /7[123]\.25/)
  t.match(await linesOf(tom), ['DV7'])
  t.same(await linesOf(nora), [])
  await ingest(move(tom, nora, 'V7'))
  t.notMatch(await textOf(nora), /7[123]\.25/)
  t.same(await linesOf(tom), [])
})

t.test(
  'a late correction without PV1 does not undo an erasure after the move',
  long(),
  async (t) => {
    const [nora, tom] = await twoPatients()
    await asFile(result(nora, 'V7', 'K1', 1), move(nora, tom, 'V7'))
    const moved = (await chartOf(tom)).filter((each) => each.resourceType in LINES)
    await eraseRecords(
      hospital.client,
      moved.map(({ id }) => fromHex(id)),
      { subject: tom.subject },
    )
    await ingest(result(nora, '', 'K1', 2, 'C'))
    t.same([await linesOf(nora), await linesOf(tom)], [[], []])
  },
)

t.test('a move joins what came ahead of it, and a resend finishes it', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  await asFile(admission(nora, 'V7'), result(nora, 'V7', 'K1', 1), result(nora, 'V7', 'K2', 2))
  const warfarin = (type, person, control) =>
    message(
      type,
      person,
      pv1('V7'),
      `ORC|${control}|W1`,
      type === 'OMP^O09' ? 'RXO|W^Warfarin^L' : 'RXE||W^Warfarin^L',
    )
  await asFile(
    warfarin('OMP^O09', nora, 'NW'),
    warfarin('OMP^O09', nora, 'DC'),
    warfarin('RDE^O11', tom, 'OK'),
  )
  await asFile(admission(tom, 'V7'), result(tom, 'V7', 'K1', 3, 'C'))
  const sent = move(nora, tom, 'V7')
  await ingest(sent)
  const lines = ['DV7', 'K1=3', 'K2=2', 'V7', 'report of 1', 'report of 1']
  t.same(await linesOf(tom), lines)
  t.same(
    (await chartOf(tom, 'MedicationRequest')).map(({ status }) => status),
    ['stopped'],
  )
  // Undoing the withdrawal leaves what a crash before it would.
  await reopen(nora)
  t.equal((await linesOf(nora)).length, lines.length)
  await ingest(sent)
  t.same([await linesOf(nora), await linesOf(tom)], [[], lines])
})

t.test('a doubtful or forbidden move changes nothing', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  await ingest(admission(nora, 'V7'))
  const right = move(nora, tom, 'V7')
  for (const wrong of [
    right.replace('Birch^Tom', 'Alder^Sam'),
    right.replace('MRG|', 'MRG|0'),
    right.replace('MR||||V7', 'MR||||V7||Alder^Sam'),
    right.replaceAll('V7', ''),
  ])
    t.equal((await post(wrong)).status, 409)
  const [conversion] = convertMessage(Buffer.from(right)).conversions
  t.match(await resolvePatient(hospital, conversion, { mayMerge: false }), {
    doubt: { reason: 'move-forbidden' },
  })
  t.same([await linesOf(nora), await linesOf(tom)], [['DV7', 'V7'], []])
})

t.test('after any moves, resends and late messages, one chart has the visit', long(), async (t) => {
  for (const seed of bySize({ usual: [1], full: [1, 2, 3, 4, 5] })) {
    const random = new SeededRandom(seed)
    const people = [...(await twoPatients()), await register('Alder^Sam')]
    const owners = [people[0]]
    const values = new Map()
    const sent = [admission(people[0], 'V7')]
    await ingest(sent[0])
    for (let step = 1; step <= 18; step++) {
      const owner = owners.at(-1)
      const order = `K${random.below(4)}`
      if (step % 4 === 0) {
        owners.push(random.pick(people.filter((each) => each !== owner)))
        sent.push(move(owner, owners.at(-1), 'V7'))
      } else if (random.below(4) === 0) sent.push(random.pick(sent))
      else {
        const visit = values.has(order) ? random.pick(['V7', '']) : 'V7'
        sent.push(result(random.pick(owners), visit, order, step, values.has(order) ? 'C' : 'F'))
        values.set(order, step)
      }
      await random.pick([ingest, overMllp, asFile])(sent.at(-1))
      if (step % 6 > 0) continue
      const results = [...values].flatMap((pair) => [pair.join('='), 'report of 1'])
      const truth = people.map((each) =>
        each === owners.at(-1) ? ['DV7', 'V7', ...results].sort() : [],
      )
      t.same(await Promise.all(people.map(linesOf)), truth, `seed ${seed}, step ${step}`)
    }
  }
})

t.test("a name that was cut short is charted, unless it may be her twin's", long(), async (t) => {
  const full = await register('Featherstone^Christiane^Mae')
  await register(full.name)
  const short = { ...full, name: 'FEATHERS^CHRISTIA' }
  await overMllp(result(short, '', 'K1', 1))
  await ingest(admission(short, 'V1'))
  t.same((await chartOf(full, 'Patient'))[0].name, [
    { family: 'Featherstone', given: ['Christiane', 'Mae'] },
  ])
  const statusFor = async (details) =>
    (await post(result({ ...short, ...details }, '', 'K2', 2))).status
  t.equal(await statusFor({ name: 'Featherstone^Christian', sex: 'M' }), 409)
  t.equal(await statusFor({ born: '19700413' }), 409)
  await register('Featherstone^Christiana')
  t.equal(await statusFor({}), 409)

  const first = await register('TARN^KATHERIN')
  await ingest(admission({ ...first, name: 'Tarn^Katherine' }, 'V1'))
  t.same((await chartOf(first, 'Patient'))[0].name[0].given, ['Katherine'])

  const mistyped = await register('Vasquez^Maximiliane')
  await ingest(admission({ ...mistyped, born: '19790326' }, 'V1').replaceAll('A01', 'A08'))
  const stale = result({ ...mistyped, name: 'Vasquez^Maximili' }, '', 'K3', 3)
  t.equal((await post(stale)).status, 200, 'with the birth date from before a correction')
})

t.test('a report that is changed under another patient is reported', long(), async (t) => {
  const [nora, tom] = await twoPatients()
  const send = (person, order, status) => overMllp(result(person, '', order, 5, status))
  const WARNED = 'AA MESSAGE_IN_TWO_CHARTS'
  for (const order of ['W1', 'W2', 'W3', 'W4']) await send(nora, order, 'F')
  t.equal(await send(nora, 'W1', 'C'), 'AA', 'a correction in its own chart')
  t.equal(await send(tom, 'W9', 'C'), 'AA', 'a number that nobody else has')
  const correction = result(tom, '', 'W1', 6, 'C')
  t.equal(await overMllp(correction), WARNED)
  const answer = await ingest(correction)
  t.match(answer, "another patient's chart", 'a resend by $ingest')
  t.notMatch(answer, nora.id)
  t.equal(await send(nora, 'W1', 'X'), 'AA', 'the cancellation that mends it')
  t.equal(await overMllp(correction), 'AA', 'once it is mended')
  t.equal(await send(tom, 'W2', 'X'), WARNED, 'a cancellation')

  const reports = await chartOf(nora, 'DiagnosticReport')
  const withdrawn = reports.find(({ code }) => code.coding[0].code === 'W3')
  await eraseRecords(hospital.client, [fromHex(withdrawn.id)], { subject: nora.subject })
  t.equal(await send(tom, 'W3', 'C'), 'AA', 'an erased report')
  await ingest(result(nora, '', 'W5', 5).replace('\rOBR', `\r${segment('PV1', { 16: 'Y' })}\rOBR`))
  t.equal(await send(tom, 'W5', 'C'), 'AA', 'a restricted report')
  await mergeAccounts(hospital.client, { from: nora.subject, into: tom.subject })
  t.equal(await send(tom, 'W4', 'C'), 'AA', 'merged accounts are one patient')
})

t.test('an import that would double a chart says so first', long(), (t) =>
  importUnderOtherSources(t, scene),
)

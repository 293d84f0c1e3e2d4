// One export gives the same charts, levels and counts by every route. STELE_TEST_SEED picks it.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import t from 'tap'
import { getChartLog } from '../../client/actions/get-chart-log.ts'
import { erasePatient, readChart } from '../../client/index.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { IMPORTER } from '../../institution/charts/record-lookup.ts'
import { levelOf } from '../../institution/charts/stored-chart.ts'
import { enrolUnclaimed } from '../../institution/enrolment/unclaimed.ts'
import { findOrEnrol } from '../../institution/identity/account.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { flagsOf, historyOf } from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { claim } from '../e2e/records/tombstone-steps.ts'
import { eventually } from '../helpers/dev.ts'
import { skipDelay } from '../helpers/scenes/erasure.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { closedStaySteps } from './closed-stay-steps.ts'
import { generateExport, KNOWN, levelIn, NEWCOMERS, SKIPPED } from './export.ts'
import { holdUploads, openRoutes } from './routes.ts'

t.setTimeout(0)
const seed = Number(process.env['STELE_TEST_SEED'] ?? 1)
const net = await startSampleNetwork(t, { members: 2 })
const hospital = net.institution(1)
const { client, door: custodian } = hospital

const identityOf = ({ resource }, identifiers = resource.identifier, more = {}) =>
  toIdentity({
    identifiers,
    names: resource.name.map(({ given, family }) => `${given[0]} ${family}`),
    birthDates: [resource.birthDate],
    ...more,
  })
const enrol = (...details) => enrolUnclaimed(hospital, identityOf(...details), false)
const recordNumber = ({ resource: { identifier = [] } }) =>
  identifier.filter(({ system }) => system.endsWith('/mrn'))

async function erase(account) {
  // The erasure of an account that was just claimed would wait for 20 seconds.
  const { erasures } = await erasePatient(await claim(hospital, account))
  for (const { id } of erasures) await skipDelay(client, net.folderOf(1), id)
  await eventually(
    () => custodian.tagKey(account),
    (key) => key === undefined,
  )
}

/** Makes the accounts that exist before the import. `empty` are those that it must not touch. */
async function prepare({ enrolled, reviewed, ambiguous, erased }) {
  const [own, regional] = reviewed.resource.identifier
  const [first, second, gone, ...empty] = await Promise.all([
    enrol(enrolled, recordNumber(enrolled)),
    enrol(reviewed, [own]),
    enrol(erased),
    // Another spelling does not lead to this account, but it needs a review.
    enrol(reviewed, [{ ...regional, value: regional.value.replace('-', '') }]),
    ...ambiguous.resource.identifier.map((each) => enrol(ambiguous, [each])),
  ])
  const stop = await findOrEnrol(hospital, identityOf(reviewed), { enrols: false }).catch(
    (error) => error,
  )
  assert.equal(stop.code, 'PATIENT_MISMATCH')
  await custodian.reviews('decide', { id: fromHex(stop.details.review), status: 'approved' })
  await erase(gone)
  return { accounts: { enrolled: first, reviewed: second }, empty }
}

async function versionsIn(account) {
  const { chart } = await getChartLog(client, account)
  return chart.entries.filter((entry) => !decodeFlags(flagsOf(entry)).internal).length
}

/** Without what the gateway rewrites. */
const contentOf = ({ id: _id, meta: _meta, ...content }) =>
  JSON.parse(JSON.stringify(content, (key, value) => (key === 'reference' ? undefined : value)))

/** What the patient reads once she has joined, by each resource's name. */
async function chartOf(subject) {
  const details = { who: 'The patient', device: 'phone', reason: 'own chart' }
  const patient = await claim(hospital, subject)
  const { resources } = await readChart(patient, { subject, purpose: 'PATRQT', details })
  const { chart } = await getChartLog(client, subject)
  return Object.fromEntries(
    resources.map(({ record, bytes }) => {
      const content = contentOf(JSON.parse(Buffer.from(bytes).toString()))
      const level = levelOf(historyOf(chart, record).at(-1))
      return [content.extension[0].valueString, { level, content }]
    }),
  )
}

/** The gateway answers for each line. The others count records, and a shared drug in each chart. */
function expectedReport(route, lines, isRepeat) {
  const copies = lines.map(({ owners }) => owners.filter((who) => !SKIPPED.includes(who)).length)
  const taken = copies.filter((count) => count > 0).length
  const refused = lines.length - taken
  if (route === 'api') return { taken, refused }
  const count = route === 'bulk' ? taken : copies.reduce((sum, each) => sum + each)
  return {
    stored: isRepeat ? 0 : count,
    alreadyStored: isRepeat ? count : 0,
    ...(route === 'bulk' ? { refused } : { skipped: SKIPPED.length }),
    ...(route !== 'put' && { enrolled: isRepeat ? 0 : NEWCOMERS.length }),
  }
}

const routes = await openRoutes(t, net)

async function eraseDuringUploads(t) {
  const { erased } = generateExport(seed, `late${randomBytes(4).toString('hex')}`).patients
  // Her tombstone will know nothing of this line, and it has no date.
  const line = { resourceType: 'Condition', subject: erased.cited }
  // The gateway loads its import code at the first request.
  t.has(await routes.bulk([line]), { refused: 1 })
  const release = holdUploads(t)
  const reports = Promise.all(
    [routes.bulk, routes.portal].map((send) => send([erased.resource, line])),
  )
  await erase(await enrol(erased))
  release()
  for (const { text } of await reports) t.match(text, /(?:was|were) erased/)
  t.same(await custodian.findAccounts(identityOf(erased)), [])
}

// Together, so that their writes share blocks.
const late = t.test(
  'a patient erased during an upload stays out',
  { timeout: 300_000 },
  eraseDuringUploads,
)
const cases = await Promise.all(
  Object.entries(routes).map(async ([route, send]) => {
    const space = `${route}${randomBytes(4).toString('hex')}`
    const generated = generateExport(seed, space)
    return { route, send, space, ...generated, ...(await prepare(generated.patients)) }
  }),
)
await late

for (const { route, send, space, lines, patients, accounts, empty } of cases) {
  await t.test(`the export of seed ${seed} by ${route}`, { timeout: 300_000 }, async (t) => {
    const named = (who) => custodian.searchPatients(identityOf(patients[who]).names[0])
    // `record put` enrols nobody.
    for (const who of route === 'put' ? NEWCOMERS : []) {
      const sourceIds = [{ source: IMPORTER.value, id: patients[who].resource.id }]
      await enrol(patients[who], recordNumber(patients[who]), { sourceIds })
    }
    const inDirectory = await versionsIn(client.signer().id)

    for (const isRepeat of [false, true]) {
      const { text, ...report } = await send(lines.map(({ resource }) => resource))
      const title = isRepeat ? 'the report of a repetition' : 'the report'
      if (!t.hasStrict(report, expectedReport(route, lines, isRepeat), title)) t.comment(text)
    }

    const stranger = { ...patients.enrolled.resource, id: `${space}-x`, birthDate: '1991-11-30' }
    const subject = { reference: `Patient/${stranger.id}` }
    const { text } = await send([stranger, { resourceType: 'Condition', id: stranger.id, subject }])
    t.match(text, /patient differs from/, 'another person with a known number is refused')

    for (const who of NEWCOMERS) {
      const found = await named(who)
      t.equal(found.length, 1, `${who}: one account`)
      accounts[who] = found[0].account
    }
    const compare = async (who) => {
      const expected = lines
        .filter(({ owners }) => owners.includes(who))
        .map((line) => [
          line.name,
          { level: levelIn(who, line), content: contentOf(line.resource) },
        ])
      t.strictSame(await chartOf(accounts[who]), Object.fromEntries(expected), `${who}: the chart`)
      t.equal(await versionsIn(accounts[who]), expected.length, `${who}: each record once`)
    }
    await Promise.all([...KNOWN, ...NEWCOMERS].map(compare))
    t.equal(await versionsIn(client.signer().id), inDirectory + 1, 'the directory has the doctor')
    t.same(await Promise.all(empty.map(versionsIn)), [0, 0, 0], 'doubtful accounts get nothing')
    t.same(await named('erased'), [], 'the erased patient stays out')
  })
}

await closedStaySteps(t, net, routes, seed)

// Three clients list the patients, open one, and poll while a laboratory sends and corrects results.
// What they must get is known from the acknowledged messages, and from each record's own history.
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { obx, segment } from '../helpers/inputs/hl7v2.ts'
import { exchange, framed } from '../helpers/clients/mllp.ts'
import { bySize } from '../helpers/runner/size.ts'
import { isRecord, POLLERS, versionOf } from './pollers.ts'

const WAVES = bySize({ usual: 2, full: 30 })
const POLL_PAUSE_MS = 400
const NUMBERS_OID = '1.2.3.4.63'
/** Both results of a report are stored at the same instant, and a page may end between them. */
const CODES = ['5778-6', '5767-9']
const KNOWN = [
  { family: 'Pollard', born: '1951-02-03' },
  { family: 'Quennell', born: '1984-11-12' },
]
/** Her chart begins after the first poll. */
const NEWCOMER = { family: 'Rushworth', born: '1999-06-21' }

/** `values` has the value of each result in each acknowledged message. */
function laboratoryAt(port) {
  const values = []
  let sent = 0
  async function report({ family, born }, order, status) {
    const id = ++sent
    const issued = new Date(Date.UTC(2024, 0, 2, 0, id)).toISOString()
    const time = `${issued.slice(0, 19).replaceAll(/\D/g, '')}+0000`
    const texts = CODES.map((_, at) => `shade-${id}-${at}`)
    const request = { 1: '1', 3: `${family}-${order}`, 4: '24356-8^^LN', 7: '202401010800+0000' }
    const message = [
      `MSH|^~\\&|POLLED|City|Stele|Hub|${time}||ORU^R01|polled-${id}|P|2.5.1`,
      `PID|1||${family}^^^&${NUMBERS_OID}&ISO^MR||${family}^Una||${born.replaceAll('-', '')}`,
      segment('OBR', { ...request, 22: time, 25: status }),
      ...CODES.map((code, at) =>
        obx('ST', texts[at], { 1: `${at + 1}`, 3: `${code}^^LN`, 11: status }),
      ),
    ]
    const [{ code, text }] = await exchange(port, framed(message.join('\r')))
    assert.equal(code, 'AA', text.replaceAll('\r', ' '))
    values.push(...texts)
  }
  return { report, values }
}

async function getAll(net, path) {
  const { status, text, json } = await net.fhir(1, 'GET', path)
  assert.equal(status, 200, `${path}: ${text}`)
  const resources = (json.entry ?? []).map(({ resource }) => resource).filter(isRecord)
  const next = json.link?.find(({ relation }) => relation === 'next')
  return next ? [...resources, ...(await getAll(net, next.url))] : resources
}

const findPatient = async (net, { family }) =>
  (await getAll(net, `Patient?identifier=urn:oid:${NUMBERS_OID}|${family}`))[0].id

/** The versions of each result, newest first, by requests that name a patient or a record. */
async function storedResults(net, people) {
  const charts = people.map(async (person) => {
    const results = await getAll(net, `Observation?patient=${await findPatient(net, person)}`)
    return Array.fromAsync(results, ({ id }) => getAll(net, `Observation/${id}/_history`))
  })
  return (await Promise.all(charts)).flat()
}

const pagesIn = (report, kind) =>
  report.filter(([name]) => name === kind).map((row) => row.slice(1))
const poll = async ({ reports, polls }) => polls.push((await reports.next()).value)

async function pollDuring(clients, feeding) {
  const feed = { isRunning: true }
  const polling = clients.map(async (client) => {
    while (feed.isRunning) {
      await poll(client)
      await pause(POLL_PAUSE_MS)
    }
  })
  await Promise.all([feeding.finally(() => (feed.isRunning = false)), ...polling])
}

function judgePolls(t, { name, polls }, { all, versions, latest }) {
  for (const [way, required] of Object.entries({ history: versions, search: latest })) {
    const paged = polls.map((report) => pagesIn(report, way))
    const seen = new Set(paged.flat(2))
    t.same([...required.difference(seen)], [], `${name} misses nothing by ${way}`)
    t.same([...seen.difference(all)], [], 'and gets only what was stored')
    t.ok(paged.slice(0, -1).flat(2).length > 0, 'some of it while the feed ran')
    t.ok(
      paged.some((pages) => pages.length > 1),
      'in several pages',
    )
    t.ok(required.difference(new Set(paged.at(-1).flat())).size > 0, 'and its watermark has moved')
  }
}

export async function pollingSteps(t, net) {
  const [port] = await freePorts(1)
  await net.restartGateway(1, { mllp: { port, client: 'development' } })
  const { report, values } = laboratoryAt(port)
  await Promise.all(KNOWN.map((person) => report(person, 0, 'F')))
  const earlier = (await storedResults(net, KNOWN)).flat()
  const startMs = Math.max(...earlier.map(({ meta }) => Date.parse(meta.lastUpdated))) + 1

  const listed = (await getAll(net, 'Patient')).map(({ id }) => id)
  for (const person of KNOWN) t.ok(listed.includes(await findPatient(net, person)), person.family)
  t.equal(new Set(listed).size, listed.length, 'no patient is listed twice')
  const settings = {
    ...net.gateway(1),
    family: KNOWN[0].family,
    // Other files may have left patients on this network.
    patientsPerPage: String(Math.ceil(listed.length / 3)),
    start: new Date(startMs).toISOString(),
  }
  const starting = Object.entries(POLLERS).map(async ([name, start]) => {
    const reports = start(t, settings)
    const { value: first } = await reports.next()
    const pages = pagesIn(first, 'patients')
    t.same(pages.flat(), listed, `${name} lists the patients`)
    t.ok(pages.length > 1, 'in several pages')
    t.same(pagesIn(first, 'opened'), [[KNOWN[0].born]], 'and opens one')
    return { name, reports, polls: [] }
  })
  const clients = await Promise.all(starting)
  await Promise.all(clients.map(poll))

  const everyone = [...KNOWN, NEWCOMER]
  // No poll falls between these versions, so only a history can have the first.
  for (const status of ['P', 'F'])
    await Promise.all(everyone.map((person) => report(person, 1, status)))
  // Every client begins a poll in every wave, however slow the machine is.
  for (let wave = 0; wave < WAVES; wave++) {
    const senders = everyone.map(async (person) => {
      await report(person, wave + 2, 'F')
      await report(person, wave, 'C')
    })
    await pollDuring(clients, Promise.all(senders))
  }
  // One poll after the last acknowledgement must be enough.
  await Promise.all(clients.map(poll))

  const stored = await storedResults(net, everyone)
  const storedValues = stored.flat().map(({ valueString }) => valueString)
  t.same(storedValues.toSorted(), values.toSorted(), 'each acknowledged value is a stored version')
  t.equal(Math.max(...stored.map(({ length }) => length)), 3, 'corrections make versions')
  const all = new Set(stored.flat().map(versionOf))
  const versions = all.difference(new Set(earlier.map(versionOf)))
  const latest = new Set(stored.map(([newest]) => versionOf(newest)))
  for (const client of clients) judgePolls(t, client, { all, versions, latest })
}

// Lists without a patient, and applications' writes, under partial consents.
//
// The same random lists are read three times: before any withheld record exists, once they exist,
// and after more permitted records have been written behind them. The second answers must equal the
// first in everything but the watermark. All must agree with a model that knows only the writes.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { publishDirectory } from '../../../client/index.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { registerApplication } from '../../helpers/clients/applications.ts'
import { eventually } from '../../helpers/dev.ts'
import { enrolPhysician } from '../../helpers/scenes/physician.ts'
import { registerReader } from '../../helpers/clients/reading-system.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { DAYS, ListWorld, nameOf, resourceOf, RESTRICTED, STATUSES } from './list-world.ts'
import { checkCounts, unindexedFiltersOf } from './withheld-scans.ts'

t.setTimeout(0)
const LISTS_AT_ONCE = 6
const RUNS = { seed: 63, numRuns: bySize({ usual: 8, full: 400 }) }
const RECORD_TYPES = Object.keys(STATUSES)
const TYPES = ['Patient', ...RECORD_TYPES]
const PROVIDER = { Encounter: 'location', Appointment: 'practitioner', Task: 'owner' }
const DATED = ['Encounter', 'Appointment']

const versionOf = (resource) => `${nameOf(resource)}/${resource.meta.versionId}`
const timeOf = ({ timeMs }) => timeMs
const filter = (text, holds) => ({ text, holds })
const since = (prefix, ms) =>
  filter(prefix + new Date(ms).toISOString(), (each) => timeOf(each) >= ms)

/** The choices for each of a worklist's parameters. */
function filtersOf(world, type) {
  if (!(type in PROVIDER)) return []
  const equal = (name, field) => (value) =>
    filter(`${name}=${value}`, (each) => each[field] === value)
  const dates = [
    ...DAYS.map(equal('date', 'day')),
    filter(`date=le${DAYS[1]}`, ({ day }) => day <= DAYS[1]),
    filter(`date=gt${DAYS[0]}&date=lt1972`, ({ day }) => day > DAYS[0]),
  ]
  return [
    STATUSES[type].map(equal('status', 'status')),
    world.providersOf(type).map(equal(PROVIDER[type], 'provider')),
    ...(DATED.includes(type) ? [dates] : []),
  ]
}

/** Each kind of list by itself, and then random ones. */
async function listsIn(world) {
  const times = world.versions.map(timeOf)
  const start = Math.min(...times)
  const plain = TYPES.flatMap((type) => [
    ...filtersOf(world, type).map(([first]) => ({ type, filters: [first], count: 2 })),
    ...unindexedFiltersOf(type).map(([first]) => ({
      type,
      filters: [since('_lastUpdated=ge', start), first],
      count: 3,
    })),
    { type, filters: [since('_lastUpdated=ge', start)], count: 50 },
    { type, filters: [since('_since=', start)], count: 3, isHistory: true },
  ])
  const random = TYPES.flatMap((type) => {
    const common = { type: fc.constant(type), count: fc.constantFrom(1, 2, 3, 4, 50) }
    const recent = (prefix) => fc.constantFrom(...times).map((ms) => since(prefix, ms))
    const choices = [...filtersOf(world, type), ...unindexedFiltersOf(type)]
    const some = choices.map((each) => fc.subarray(each, { maxLength: 1 }))
    const orders = [
      '_lastUpdated',
      '-_lastUpdated',
      ...(DATED.includes(type) ? ['date', '-date'] : []),
    ]
    const search = fc.record({
      ...common,
      filters: fc.tuple(recent('_lastUpdated=ge'), ...some).map((each) => each.flat()),
      sort: fc.constantFrom(undefined, ...orders),
    })
    const history = fc.record({
      ...common,
      filters: fc.tuple(recent('_since=')),
      isHistory: fc.constant(true),
    })
    return [{ arbitrary: search, weight: 1 + 2 * some.length }, history]
  })
  const patients = [2, 50].map((count) => ({ type: 'Patient', filters: [], count }))
  return { plain: [...patients, ...plain], random: await fc.sample(fc.oneof(...random), RUNS) }
}

function pathOf({ type, isHistory, filters, sort, count }) {
  const parts = [
    ...filters.map(({ text }) => text),
    ...(sort ? [`_sort=${sort}`] : []),
    `_count=${count}`,
  ]
  return `${type}${isHistory ? '/_history' : ''}?${parts.join('&')}`
}

const matchesOf = ({ versions }, { type, isHistory, filters }) =>
  versions
    .filter(
      ({ resource, isReplaced }) => resource.resourceType === type && (isHistory || !isReplaced),
    )
    .filter((each) => filters.every(({ holds }) => holds(each)))

const get = (net, url, token) =>
  eventually(
    () => net.fhir(1, 'GET', url, undefined, token),
    (answer) => answer.status !== 429,
  )

/** Every page, without the watermark and the encrypted cursors. */
async function pagesOf(net, list, token) {
  const pages = []
  for (let url = pathOf(list); url;) {
    const { status, text, json } = await get(net, url, token)
    assert.equal(status, 200, `${pathOf(list)}: ${text}`)
    const { meta: _watermark, ...page } = JSON.parse(text.replaceAll(/_cursor=[\w-]+/g, '~'))
    pages.push(page)
    url = json.link.find(({ relation }) => relation === 'next')?.url
  }
  return pages
}

function checkPages(world, list, pages, isServed) {
  const same = (actual, expected) =>
    assert.deepEqual([pathOf(list), actual], [pathOf(list), expected])
  const entries = pages.map(({ entry = [] }) =>
    entry.filter(({ resource }) => resource?.resourceType === list.type),
  )
  const known = new Map(world.versions.map((each) => [versionOf(each.resource), each]))
  // The patients of other files may share with the whole hospital.
  const ours = entries.flat().flatMap(({ resource }) => known.get(versionOf(resource)) ?? [])
  const names = (versions) => versions.map(({ resource }) => versionOf(resource)).sort()
  same(names(ours), names(matchesOf(world, list).filter(isServed)))
  // A short page before the last would show where a withheld record lies.
  for (const { length } of entries.slice(0, -1)) same(length, list.count)
  for (const { total } of pages) if (total !== undefined) same(total, entries.flat().length)
  const order = list.isHistory ? '-_lastUpdated' : list.sort
  if (order === undefined) return
  const keys = ours.map(order.endsWith('date') ? ({ day }) => Date.parse(day) : timeOf)
  same(
    keys,
    keys.toSorted((a, b) => (order.startsWith('-') ? b - a : a - b)),
  )
}

/** What an application learns by aiming each kind of write at an Observation. */
function answersToWrites(net, token, target, { id, identifier: [{ value }] }) {
  const path = `Observation/${id}`
  const search = `patient=${target.patient.id}&identifier=${value}`
  const fresh = (more) => ({ ...resourceOf('Observation', target.patient, target), ...more })
  const patch = [
    [{ op: 'add', path: '/language', value: 'en' }],
    { 'content-type': 'application/json-patch+json' },
  ]
  const requests = [
    ['PUT', path, fresh({ id })],
    ['PUT', path, fresh({ id }), { 'if-match': 'W/"9"' }],
    ...[path, `Observation?${search}`].flatMap((each) => [
      ['PATCH', each, ...patch],
      ['DELETE', each],
    ]),
    ['POST', 'Observation', fresh({ derivedFrom: [{ reference: path }] })],
    ['POST', 'Observation', fresh(), { 'if-none-exist': search }],
    ['PUT', `Observation?${search}`, fresh()],
  ]
  return Array.fromAsync(requests, async ([method, url, body, headers]) => {
    const { status, text } = await net.fhir(1, method, url, body, { ...token, ...headers })
    return [method, status, text.replaceAll(/[\da-f-]{36,}|\d{4}-[\d-]+T[\d:.]+Z/g, '~')]
  })
}

async function checkWrites(t, world, patient, applications) {
  const [withheld] = await world.add(patient, ['Observation'], RESTRICTED)
  const [permitted] = await world.add(patient, ['Observation'])
  // The second half of a record's id names its chart.
  const id = '7'.repeat(32) + withheld.resource.id.slice(32)
  const absent = { ...resourceOf('Observation', patient, withheld), id }
  for (const [whose, token] of Object.entries(applications)) {
    const answers = (resource) => answersToWrites(world.net, token, withheld, resource)
    const toAbsent = await answers(absent)
    t.strictSame(
      await answers(withheld.resource),
      toAbsent,
      `to the ${whose}'s application, a withheld record is absent`,
    )
    t.notSame(await answers(permitted.resource), toAbsent, 'and a permitted one is not')
  }
  for (const { resource } of [withheld, permitted])
    t.equal((await world.send('GET', nameOf(resource))).meta.versionId, '1', 'neither has changed')
}

/** Withheld by level, by a later level, by type, for lack of a consent, and by a revocation. */
async function addWithheld(world, ida, joy, applications) {
  const [stranger, former, unnamed] = await Promise.all(
    [[], TYPES, ['Condition']].map((types) => world.addPatient(types)),
  )
  // Six turns in a row give every combination of status, day and provider.
  await Promise.all([
    ...[stranger, former, unnamed, stranger, former].map((each) => world.add(each, RECORD_TYPES)),
    world.add(ida, RECORD_TYPES, RESTRICTED),
    world.add(joy, ['Appointment', 'Task']),
  ])
  await world.correct(await world.add(ida, RECORD_TYPES), RESTRICTED)
  await world.add(ida, ['Observation'], RESTRICTED, applications.patient)
  await world.add(ida, ['Observation', 'Task'], RESTRICTED, applications.clinician)
  await world.revoke(former)
}

t.test('lists and writes reveal nothing that is withheld', { timeout: 1_800_000 }, async (t) => {
  const net = await startSampleNetwork(t, { members: 1 })
  const [reader, app, doctor] = await Promise.all([
    registerReader(net, 1, 'Warehouse'),
    registerApplication(net, 1),
    enrolPhysician(net, 1),
  ])
  t.teardown(() => Promise.all([reader.remove(), app.remove()]))
  const add = [{ account: doctor.id, name: 'Dr Aalto' }]
  await publishDirectory(net.institution(1).client, { add })
  const world = new ListWorld(net, [reader.account, doctor.id])
  await world.addProviders()
  const ida = await world.addPatient(TYPES)
  const joy = await world.addPatient(['Patient', 'Encounter', 'Observation'])
  const applications = {
    patient: await app.asPatient(ida, 'patient/*.cruds'),
    clinician: await app.asClinician(doctor, 'user/*.cruds'),
  }
  const hospitals = await world.add(ida, RECORD_TYPES)
  await world.correct(await world.add(joy, ['Encounter', 'Observation']))
  const hers = await world.add(ida, ['Observation'], {}, applications.patient)
  await world.add(ida, ['Observation', 'Task'], {}, applications.clinician)

  const { plain, random } = await listsIn(world)
  const lists = [...plain, ...random]
  const isPermitted = ({ isWithheld }) => !isWithheld
  async function read(list, token, isServed) {
    const pages = await pagesOf(net, list, token)
    checkPages(world, list, pages, isServed)
    return pages
  }
  const histories = plain.filter(({ isHistory }) => isHistory)
  const isHers = (each) => isPermitted(each) && each.patient === ida
  async function readAll() {
    const answers = []
    let signingIn
    await forEachBounded([...lists.entries()], LISTS_AT_ONCE, async ([at, list]) => {
      if (at % 50 === 0) signingIn = reader.signIn()
      answers[at] = await read(list, await signingIn, isPermitted)
      if (!list.isHistory)
        await checkCounts(async (url) => get(net, url, await signingIn), pathOf(list), answers[at])
    })
    for (const list of histories) answers.push(await read(list, applications.patient, isHers))
    return answers
  }

  const without = await readAll()
  t.ok(
    without.some((pages) => pages.length > 2),
    'some lists have several pages',
  )
  t.ok(
    without.some(([{ total }]) => total > 0),
    'and some a total',
  )
  await addWithheld(world, ida, joy, applications)
  assert.deepEqual(await readAll(), without)
  const untested = lists.filter((list) => matchesOf(world, list).every(isPermitted))
  t.same(untested.map(pathOf), [], 'withheld records match every list, and have changed none')
  // The hospital's own system gets them, so it is the consents that keep them from the others.
  const filtered = plain.filter(({ filters }) => filters.length > 0)
  await forEachBounded(filtered, LISTS_AT_ONCE, (list) =>
    read({ ...list, count: 100 }, {}, () => true),
  )

  await world.add(await world.addPatient(TYPES), RECORD_TYPES)
  await world.correct(hospitals.filter((_, at) => at % 2 === 0))
  await world.correct(hers, {}, applications.patient)
  await readAll()
  t.pass('pages are full where withheld records lie between permitted ones')
  await checkWrites(t, world, ida, applications)
})

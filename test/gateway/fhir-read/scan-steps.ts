// Lists whose filters have no index, counts, and conditions without a patient, on the network of
// candidates.long.test.ts. The bounds are lowered, so that a few records reach them.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { revokeConsent } from '../../../client/actions/all.ts'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { findMatches } from '../../../gateway/fhir/search/find.ts'
import { ConditionScans } from '../../../gateway/fhir/search/list-condition.ts'
import { PAGE_PACE, WORK_LIMITS } from '../../../gateway/fhir/search/list-work.ts'
import { parametersOf } from '../../../gateway/fhir/search/parameters.ts'
import { parseQuery, SEARCH_LIMITS } from '../../../gateway/fhir/search/query.ts'
import { Lookups } from '../../../gateway/fhir/write/shared/lookups.ts'
import { RECORD_LOST } from '../../../primitives/custody/pack-fault.ts'
import { range, RESTRICTED } from './candidates-scene.ts'
import { idsOf, nextOf, resourcesOf } from './list-steps.ts'

const NUMBERS = 'urn:example:scans'
const to = ({ id }) => ({ reference: `Patient/${id}` })

async function withLimits(limits, lowered, work) {
  const usual = { ...limits }
  Object.assign(limits, lowered)
  try {
    return await work()
  } finally {
    Object.assign(limits, usual)
  }
}

/** The pages that a scan must give if `visible` are all the records that exist. */
function expectedPages(visible, { count, records, charts }) {
  const pages = [[]]
  let tested = []
  for (const each of visible) {
    tested.push(each.subject.reference)
    if (each.status === 'final') pages.at(-1).push(each.id)
    if (pages.at(-1).length < count && tested.length < records && new Set(tested).size < charts)
      continue
    pages.push([])
    tested = []
  }
  return pages
}

export async function testScans(t, { net, startGateway, newPatient, send, storeRaw }) {
  const { get, match } = startGateway()
  async function pagesOf(path, scope) {
    const page = await get(path, scope)
    return [page, ...(nextOf(page) ? await pagesOf(nextOf(page), scope) : [])]
  }
  const create = (resource) => send('POST', resource.resourceType, resource)
  const recent = `_lastUpdated=gt${(await get('Flag/_history')).meta.lastUpdated}`
  const [ann, bea, closed] = await Promise.all([1, 1, 1].map(newPatient))
  await revokeConsent(closed.client, closed.consent)
  const report = (patient, n, more) =>
    create({
      resourceType: 'DiagnosticReport',
      identifier: [{ system: NUMBERS, value: `r${n}` }],
      status: n % 3 === 2 ? 'final' : 'partial',
      category: [{ coding: [{ code: n % 4 === 1 ? 'RAD' : 'LAB' }] }],
      code: { coding: [{ system: NUMBERS, code: 'panel' }] },
      subject: to(patient),
      ...more,
    })
  const permitted = []
  for (const n of range(7)) {
    permitted.push(await report(n % 4 < 2 ? ann : bea, n))
    if (n === 0 || n === 3) await report(closed, n)
    if (n === 1 || n === 4) await report(ann, 10 + n, { meta: RESTRICTED })
  }
  const ids = permitted.map(({ id }) => id)
  const reports = `DiagnosticReport?${recent}`
  const laboratory = 'system/DiagnosticReport.rs?category=LAB'

  await t.test('only records that the caller may see count towards the bound', async (t) => {
    const upTo = (max) => fc.integer({ min: 1, max })
    const shapes = fc.record({ count: upTo(3), records: upTo(5), charts: fc.constantFrom(2, 100) })
    const property = fc.property(shapes, fc.boolean(), async (shape, isNarrow) => {
      const { count, ...lowered } = shape
      const pages = await withLimits(WORK_LIMITS.scan, lowered, () =>
        pagesOf(`${reports}&status=final&_count=${count}`, isNarrow ? laboratory : undefined),
      )
      const visible = permitted.filter(
        ({ category }) => !isNarrow || category[0].coding[0].code === 'LAB',
      )
      assert.deepEqual(
        pages.map((page) => idsOf(page)),
        expectedPages(visible, shape),
      )
    })
    await t.resolves(fc.assert(property, { seed: 177, numRuns: 10 }))
    for (const lowered of [{ records: 1 }, { charts: 1 }, { bytes: 1 }]) {
      const cold = startGateway()
      const page = await withLimits(WORK_LIMITS.scan, lowered, () =>
        cold.get(`${reports}&status=final`),
      )
      t.strictSame([idsOf(page), page.total, cold.count('tx_send')], [[], undefined, 1])
      t.ok(nextOf(page), `a page without a match ends at its ${Object.keys(lowered)}`)
    }
  })

  await t.test('every kind of filter works without a patient', async (t) => {
    const doctor = await create({ resourceType: 'Practitioner', name: [{ family: 'Scanlon' }] })
    const participant = [{ individual: { reference: `Practitioner/${doctor.id}` } }]
    const dora = await send('PUT', `Patient/${ann.id}`, {
      ...(await send('GET', `Patient/${ann.id}`)),
      active: true,
      gender: 'other',
      telecom: [{ system: 'phone', value: '555-0177' }],
      meta: { tag: [{ system: NUMBERS, code: 'study' }] },
    })
    const [visit, booking, message, cover] = await Promise.all(
      [
        {
          resourceType: 'Encounter',
          status: 'arrived',
          class: { code: 'AMB' },
          subject: to(ann),
          participant,
        },
        {
          resourceType: 'Appointment',
          status: 'proposed',
          participant: [{ actor: to(ann), status: 'accepted' }],
        },
        { resourceType: 'Communication', status: 'completed', recipient: [to(ann)] },
        {
          resourceType: 'Coverage',
          status: 'active',
          beneficiary: to(bea),
          subscriber: to(ann),
          payor: [{ display: 'A' }],
        },
      ].map(create),
    )
    for (const [path, expected] of Object.entries({
      DiagnosticReport: ids,
      'DiagnosticReport?category=RAD': [ids[1], ids[5]],
      'DiagnosticReport?date=2020': [],
      [`DiagnosticReport?identifier=${NUMBERS}|r3,r11`]: [ids[3]],
      [`DiagnosticReport?code=${NUMBERS}|`]: ids,
      'DiagnosticReport?patient.gender=other&status:not=partial': [ids[5]],
      [`Encounter?practitioner=${doctor.id}&status=arrived&_sort=date`]: [visit.id],
      [`Encounter?location:missing=true&${recent}`]: [visit.id],
      'Patient?active=true&gender=other&telecom=555-0177&_tag=study': [dora.id],
      [`Patient?_has:DiagnosticReport:patient:identifier=r3,r11&${recent}`]: [bea.id],
      [`Appointment?actor=Patient/${ann.id}&_sort=status`]: [booking.id],
      [`Appointment?actor=${ann.id}`]: [booking.id],
      [`Communication?recipient=Patient/${ann.id}&_sort=sent`]: [message.id],
      [`Coverage?subscriber=Patient/${ann.id}`]: [cover.id],
    }))
      t.same(idsOf(...(await pagesOf(path))), expected, path.slice(0, 40))
  })

  await t.test('the permitted records that a join opens count towards the bound', async (t) => {
    const firstPage = (path, records) =>
      withLimits(PAGE_PACE, { joinedCharts: 1 }, () =>
        withLimits(WORK_LIMITS.scan, { records }, () => get(path)),
      )
    // Ann has four permitted reports and two withheld ones. She was updated last.
    const having = `Patient?_has:DiagnosticReport:patient:status=final&${recent}&_sort=-_lastUpdated`
    const first = await firstPage(having, 5)
    t.same([idsOf(first), idsOf(await get(nextOf(first)))], [[ann.id], [bea.id]])
    t.same(idsOf(await firstPage(having, 6)), [ann.id, bea.id])
    t.same(idsOf(await firstPage(`${reports}&patient.gender=other`, 2)), [ids[0]])
  })

  await t.test("records outside the token's scopes have a cap of their own", async (t) => {
    const none = (by) => by(`${reports}&_count=1`, 'system/DiagnosticReport.rs?category=none')
    const cold = startGateway()
    const page = await none(cold.get)
    t.strictSame([idsOf(page), nextOf(page)], [[], undefined])
    t.ok(cold.count('tx_send') < ids.length, 'they share decisions')
    await t.rejects(
      withLimits(WORK_LIMITS.outOfScope, { records: 2 }, () => none(get)),
      /outside the token's scopes/,
    )
    await t.rejects(
      withLimits(PAGE_PACE, { msMax: -1 }, () => get('Practitioner/_history')),
      /took too long/,
    )
  })

  await t.test('a search that leaves out other institutions says so', async (t) => {
    const search = async () => JSON.stringify(await get(`Encounter?identifier=none&${recent}`))
    t.match(await withLimits(SEARCH_LIMITS, { placesMax: 1 }, search), /only this institution/)
    t.notMatch(await search(), /only this institution/)
  })

  await t.test('later pages do not count again', async (t) => {
    const proposalsOf = async (path) => {
      const cold = startGateway()
      await cold.get(nextOf(await get(path)))
      return cold.count('proposeVersions')
    }
    t.equal(
      await proposalsOf(`${reports}&_count=1&_total=accurate`),
      await proposalsOf(`${reports}&_count=1`),
    )
  })

  await t.test('conditions miss no chart, and share the bound of their request', async (t) => {
    // The gateway refuses a record about two patients, but the SDK can store one.
    const head = { resourceType: 'Communication', id: 'letter' }
    const text = JSON.stringify({
      ...head,
      status: 'completed',
      identifier: [{ value: 'letter' }],
      subject: to(bea),
      recipient: [to(ann)],
    })
    const letter = await storeRaw(bea.subject, head, text)
    const toAnn = `recipient=Patient/${ann.id}`
    t.equal(await match('Communication', `identifier=letter&${toAnn}`), letter)
    await t.rejects(match('Communication', toAnn), /must name one of/)

    const { context, caller } = startGateway()
    const by = await caller()
    const scans = new ConditionScans()
    const find = (type, value, who = by) =>
      new Lookups(context, who, scans).match(type, `identifier=${value}`, { createsNothing: true })
    const narrow = { ...by, scopes: new Scopes('system/DocumentReference.cruds') }
    await t.rejects(find('DocumentReference', 'none', narrow), /the token's scopes/)
    await withLimits(WORK_LIMITS.condition, { records: 8 }, async () => {
      for (const n of range(3)) t.equal(await find('DiagnosticReport', `r${n}`), ids[n])
      await t.rejects(find('Communication', 'letter'), /too many records/)
    })

    const reading = await new Lookups(context, by).reading('s')
    reading.chart(ann.subject).missing.set('another record', RECORD_LOST)
    const known = await parametersOf('Communication')
    const query = parseQuery('Communication', new URLSearchParams('identifier=letter'), known)
    await t.rejects(
      findMatches(reading, query, known, { isLocal: true, scans: new ConditionScans() }),
      { code: 'GATEWAY_RECORD_LOST' },
    )
  })

  await t.test('totals and offsets', async (t) => {
    const cold = startGateway()
    t.equal((await cold.get(`${reports}&_count=0`)).total, 7)
    t.equal(cold.count('tx_send'), 0, 'a count opens nothing')
    const patients = idsOf(...(await pagesOf('Patient')))
    t.equal((await get('Patient?_summary=count')).total, patients.length)
    t.same(idsOf(await get('Patient?_count=1&_offset=1')), [patients[1]])
    const pages = await pagesOf(`${reports}&_count=3&_offset=2&_total=accurate`)
    t.same([idsOf(...pages), pages.map(({ total }) => total)], [ids.slice(2), [7, 7]])
    const beyond = await get(`${reports}&_offset=8`)
    t.strictSame([idsOf(beyond), beyond.total, nextOf(beyond)], [[], undefined, undefined])
    const scan = await get(`${reports}&status=final&_count=1&_total=accurate`)
    t.equal(scan.total, undefined)
    t.match(resourcesOf(scan).at(-1).issue, [{ diagnostics: /no total, because .* test status/ }])
    await t.rejects(get(`${reports}&_count=0`, laboratory), /the token's scopes/)
    await t.rejects(
      get('DocumentReference?_count=0', 'system/DocumentReference.rs'),
      /the token's scopes/,
    )
    await storeRaw(ann.subject, { resourceType: 'Task', id: 'scan' }, '%PDF-')
    t.equal(
      (await get(`Task?${recent}&_count=0`)).total,
      0,
      'a file under a wrong type is not counted',
    )
  })

  await t.test('a condition by identifier alone tests every record, or is refused', async (t) => {
    const find = (value, by = match) => by('DiagnosticReport', `identifier=${NUMBERS}|${value}`)
    t.strictSame(
      [await find('r0'), await find('r11')],
      [ids[0], undefined],
      'withheld records are absent',
    )
    const cold = startGateway()
    await t.rejects(
      withLimits(WORK_LIMITS.condition, { records: 7 }, () => find('r0', cold.match)),
      /add patient/,
    )
    t.equal(cold.count('tx_send'), 0, 'before anything is opened')
    t.equal(await withLimits(WORK_LIMITS.condition, { records: 8 }, () => find('r0')), ids[0])
    await t.rejects(find('r0', startGateway('no ciphertext').match), { status: 503 })

    const path = (value) => `DiagnosticReport?identifier=${NUMBERS}|${value}`
    const patch = [{ op: 'replace', path: '/status', value: 'amended' }]
    const headers = { 'content-type': 'application/json-patch+json' }
    t.has((await net.fhir(1, 'PATCH', path('r2'), patch, headers)).json, {
      id: ids[2],
      status: 'amended',
    })
    for (const [url, status] of [
      [path('r0'), 412],
      [path(''), 400],
      ['DiagnosticReport?status=amended', 400],
      [path('none'), 200],
      [path('r2'), 200],
    ])
      t.equal((await net.fhir(1, 'DELETE', url)).status, status, url)
    t.same(idsOf(await get(reports)), ids.toSpliced(2, 1))
    t.equal((await get(`${reports}&_count=0`)).total, 6, 'a deleted record leaves the total')
  })
}

// Goal: the records that two hospitals choose, each alone, give the summary of their whole charts.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { choosePage } from '../../clinical/evidence/page.ts'
import { traceOf } from '../../clinical/evidence/trace.ts'
import { writtenDate } from '../../clinical/facts.ts'
import { readAll, summarize } from '../../clinical/summary/summarize.ts'
import { bySize } from '../helpers/runner/size.ts'
import {
  chooseAmong,
  compareChoice,
  entriesOf,
  shownOf,
  wardMs,
  wardResources,
} from '../helpers/summary-choice.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { needsNetwork } from '../hospital/in-process.ts'
import { simulate } from '../hospital/model/hospital.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const DAY_MS = 86_400_000
const NOW_MS = Date.UTC(2024, 5, 1)
/** The second account is a duplicate that was merged into the first. */
const ACCOUNTS = [
  ['City', 'city'],
  ['City', 'merged'],
  ['Lake', 'lake'],
]
t.setTimeout(0)

const timeOf = (day) => new Date(NOW_MS - day * DAY_MS).toISOString()
const loinc = (code, display) => ({ coding: [{ system: 'http://loinc.org', code, display }] })
const coded = (code) => ({ coding: [{ code }] })
const one = fc.constantFrom
const day = fc.oneof(fc.integer({ min: -2, max: 12 }), fc.integer({ min: 0, max: 900 }))

const result = fc
  .record({
    day,
    code: one(loinc('2823-3', 'Potassium'), loinc('2823-3', 'Potassium'), loinc('2823-3', 'K'), {
      text: 'Lactate',
    }),
    value: fc.integer({ min: 3, max: 6 }),
    status: one(
      'final',
      'final',
      'final',
      'corrected',
      'preliminary',
      'cancelled',
      'entered-in-error',
    ),
    report: one('', '', 'final', 'entered-in-error'),
    length: one(24, 24, 24, 10),
  })
  .map(({ day, code, value, status, report, length }) => (id) => {
    const effectiveDateTime = timeOf(day).slice(0, length)
    const valueQuantity = { value, unit: 'mmol/L' }
    const panel = { code: { text: 'Electrolytes' }, result: [{ reference: `Observation/${id}` }] }
    return [
      { resourceType: 'Observation', id, status, code, effectiveDateTime, valueQuantity },
      ...(report
        ? [
            {
              resourceType: 'DiagnosticReport',
              id: `r${id}`,
              status: report,
              effectiveDateTime,
              ...panel,
            },
          ]
        : []),
    ]
  })

const finding = fc
  .tuple(
    day,
    one(
      [loinc('882-1', 'ABO and Rh group'), 'A positive'],
      [loinc('882-1', 'ABO and Rh group'), 'O positive'],
      [loinc('600-7', 'Blood culture'), 'No growth'],
      [loinc('600-7', 'Blood culture'), 'Escherichia coli'],
      [loinc('82810-3', 'Pregnancy status'), 'Pregnant'],
      [loinc('82810-3', 'Pregnancy status'), 'Not pregnant'],
    ),
  )
  .map(([day, [code, text]]) => (id) => [
    {
      resourceType: 'Observation',
      id,
      status: 'final',
      code,
      effectiveDateTime: timeOf(day),
      valueCodeableConcept: { text },
    },
  ])

const medicine = fc
  .record({
    day,
    type: one('Request', 'Request', 'Statement', 'Statement', 'Administration', 'Dispense'),
    text: one('Warfarin 5 MG Oral Tablet', 'Warfarin 5 MG Oral Tablet', 'warfarin', 'Metoprolol'),
    status: one(
      'active',
      'unknown',
      'completed',
      'completed',
      'stopped',
      'stopped',
      'on-hold',
      'entered-in-error',
    ),
    reason: one('', '', 'Reorder', 'Bleeding'),
    dose: one('', '1 tablet daily', '2 tablets daily', '3 tablets daily'),
    days: one(0, 0, 3, 400),
    place: one('', 'IMP', 'AMB'),
  })
  .map(({ day, type, text, status, reason, dose, days, place }) => (id) => {
    const period = { start: timeOf(day), end: timeOf(day - 2) }
    const visit = {
      resourceType: 'Encounter',
      id: `${place}${day}`,
      status: 'finished',
      class: { code: place },
      period,
    }
    const timing = days ? { repeat: { boundsPeriod: { end: timeOf(day - days) } } } : undefined
    const dosages = dose ? [{ text: dose, timing }] : undefined
    const elements = {
      Request: { authoredOn: timeOf(day), intent: 'order', dosageInstruction: dosages },
      Statement: { dateAsserted: timeOf(day), dosage: dosages },
      Administration: { effectiveDateTime: timeOf(day), dosage: dosages?.[0] },
      Dispense: { whenHandedOver: timeOf(day), dosageInstruction: dosages },
    }
    const isOrdered = type === 'Administration' && days > 0
    const order = {
      resourceType: 'MedicationRequest',
      id: `o${id}`,
      status: 'completed',
      medicationCodeableConcept: { text },
      ...elements.Request,
    }
    const record = {
      resourceType: `Medication${type}`,
      id,
      status,
      medicationCodeableConcept: { text },
      ...elements[type],
      ...(isOrdered && { request: { reference: `MedicationRequest/${order.id}` } }),
      ...(reason && status === 'stopped' && { statusReason: { text: reason } }),
      ...(place && {
        [type === 'Request' ? 'encounter' : 'context']: { reference: `Encounter/${visit.id}` },
      }),
    }
    return JSON.parse(JSON.stringify([record, place && visit, isOrdered && order].filter(Boolean)))
  })

const listed = fc
  .tuple(
    day,
    one(['AllergyIntolerance', 'Penicillin'], ['Condition', 'Asthma']),
    one('active', 'resolved'),
    one('confirmed', 'refuted'),
  )
  .map(([day, [resourceType, text], status, verification]) => (id) => [
    {
      resourceType,
      id,
      code: { text },
      recordedDate: timeOf(day),
      clinicalStatus: coded(status),
      verificationStatus: coded(verification),
    },
  ])

/** An event comes again on earlier days, in any order of arrival. Its newest record may be withheld or erased. */
const event = fc.record({
  make: fc.oneof(result, result, medicine, medicine, medicine, finding, listed),
  account: one(...ACCOUNTS),
  repeats: fc.array(fc.oneof(one(0, 1), fc.integer({ min: 1, max: 300 })), {
    maxLength: 15,
    size: 'max',
  }),
  isHidden: one(false, false, true),
})

function buildHistory(events) {
  const entries = events.flatMap(({ make, account, repeats, isHidden }, at) =>
    [0, ...repeats].flatMap((days, repeat) => {
      const earlier = JSON.stringify(make(`${(repeat * 5) % 16}-${at}`))
        .replaceAll(/\d{4}-\d\d-\d\d/g, (date) =>
          new Date(Date.parse(date) - days * DAY_MS).toISOString().slice(0, 10),
        )
        .replaceAll(/(?<=IMP|AMB)-?\d+/g, (visit) => String(Number(visit) + days))
      return entriesOf(JSON.parse(earlier).slice(isHidden && repeat === 0 ? 1 : 0), ...account)
    }),
  )
  return [...new Map(entries.map((each) => [each.record, each])).values()]
}

/** What a history can contain. The gateway's test plays these events on a network (keeper-histories.ts). */
function featuresOf(events, entries): Record<string, boolean> {
  const hasStatus = (status) => entries.some(({ json }) => json.status === status)
  const isAt = (account) => events.some((each) => each.account[1] === account)
  const isResult = ({ make }) => make('any')[0].resourceType === 'Observation'
  return {
    twoHospitals: isAt('city') && isAt('lake'),
    merge: isAt('city') && isAt('merged'),
    correction: hasStatus('corrected'),
    cancellation: hasStatus('cancelled'),
    stop: hasStatus('stopped'),
    lateResult: events.some(
      (each) => isResult(each) && !each.isHidden && each.repeats.some(Boolean),
    ),
    newestResultHidden: events.some(
      (each) => isResult(each) && each.isHidden && each.repeats.length > 0,
    ),
  }
}

const someEvents = fc.array(event, { maxLength: 10, size: 'max' })
const history = someEvents.map(buildHistory)

t.test('generated histories', { timeout: 0 }, async (t) => {
  const total = { runs: 0, widened: 0, records: 0, opened: 0 }
  const counts: Record<string, number> = {}
  const property = fc.property(someEvents, one(0, -600_000, 600_000), (events, skewMs) => {
    const entries = buildHistory(events)
    for (const [name, isPresent] of Object.entries(featuresOf(events, entries)))
      counts[name] = (counts[name] ?? 0) + Number(isPresent)
    const { difference, widened, opened } = compareChoice(entries, NOW_MS, NOW_MS + skewMs)
    total.runs += 1
    total.widened += widened
    total.records += entries.length
    total.opened += opened
    if (difference) throw new Error(JSON.stringify(difference))
  })
  const numRuns = bySize({ usual: 100, full: 1000 })
  await fc.assert(property, { seed: SEED, numRuns })
  t.comment(total, counts)
  for (const [name, count] of Object.entries(counts)) t.ok(count >= numRuns / 20, name)
  t.ok(total.widened <= total.runs / 20, 'a choice is rarely widened')
  t.ok(total.opened < total.records * 0.9, 'series are long enough to be cut')
})

/** Lists the pages of one account, each with the records that have been loaded so far. */
function pagesOf(entries, question) {
  const all = entries.map((entry) => ({
    entry,
    trace: traceOf(entry),
    timeMs: Date.parse(writtenDate(entry.json)) || undefined,
  }))
  const like = question.like && all.filter(({ entry }) => question.like.has(entry.record))
  const loaded = new Set()
  const pages = []
  for (let beforeMs; pages.length === 0 || beforeMs !== undefined;) {
    const { records, sinceMs } = choosePage(all, { ...question, like, beforeMs })
    for (const { entry } of records) loaded.add(entry)
    pages.push({ loaded: [...loaded], sinceMs: sinceMs ?? -Infinity })
    beforeMs = sinceMs
  }
  return pages
}

const oneAccount = history.map((all) => all.filter(({ account }) => account === 'city'))

t.test('pages lose no record, and each reads as in the whole chart', { timeout: 0 }, async (t) => {
  const factsOf = (entries) =>
    new Map(
      readAll(entries, { nowMs: NOW_MS }).readings.map(({ record, title, flags, visit }) => [
        record,
        { title, flags, visit },
      ]),
    )
  let laterPages = 0
  const type = one('Observation', 'DiagnosticReport', 'MedicationRequest', 'Encounter')
  const property = fc.property(oneAccount, type, one(1, 5), (entries, type, count) => {
    const whole = factsOf(entries)
    const listed = entries.filter(({ json }) => json.resourceType === type)
    const pages = pagesOf(entries, { isListed: ({ entry }) => listed.includes(entry), count })
    for (const { loaded, sinceMs } of pages) {
      const due = listed.filter(({ json }) => Date.parse(writtenDate(json)) >= sinceMs)
      assert.ok(due.every((each) => loaded.includes(each)))
      for (const [record, facts] of factsOf(loaded)) assert.deepEqual(facts, whole.get(record))
    }
    laterPages += pages.length - 1
  })
  await fc.assert(property, { seed: SEED, numRuns: bySize({ usual: 40, full: 400 }) })
  t.ok(laterPages > 10, `${laterPages} later pages`)
})

t.test(
  'a page that is loaded beside the choice changes no current line',
  { timeout: 0 },
  async (t) => {
    let added = 0
    const types = fc.subarray([
      'Observation',
      'MedicationRequest',
      'MedicationStatement',
      'MedicationAdministration',
      'MedicationDispense',
    ])
    const property = fc.property(oneAccount, types, one(3, 12), (entries, types, count) => {
      const isListed = ({ entry }) => types.includes(entry.json.resourceType)
      const [{ loaded }] = pagesOf(entries, { isListed, count })
      const chosen = chooseAmong(entries, NOW_MS).entries
      const held = [...new Set([...chosen, ...loaded])]
      assert.deepEqual(shownOf(held, NOW_MS), shownOf(entries, NOW_MS))
      if (held.length > chosen.length && held.length < entries.length) added++
    })
    await fc.assert(property, { seed: SEED, numRuns: bySize({ usual: 30, full: 500 }) })
    t.ok(added > 0, `${added} pages added to the choice, and left a rest`)
  },
)

t.test("the records like a line's give its whole history", { timeout: 0 }, async (t) => {
  const linesOf = (entries) => {
    const { medicines, results } = summarize(entries, { nowMs: NOW_MS })
    return [...medicines, ...results].map(({ records }) => records.map(({ record }) => record))
  }
  let found = 0
  const property = fc.property(oneAccount, (entries) => {
    const whole = linesOf(entries)
    for (const [at, records] of linesOf(chooseAmong(entries, NOW_MS).entries).entries()) {
      const [{ loaded }] = pagesOf(entries, {
        isListed: () => true,
        like: new Set(records),
        count: 999,
      })
      assert.ok(whole[at].every((id) => loaded.some(({ record }) => record === id)))
      found += whole[at].length - records.length
    }
  })
  await fc.assert(property, { seed: SEED, numRuns: bySize({ usual: 20, full: 200 }) })
  t.ok(found > 10, `${found} records came only with the history`)
})

t.test("the simulated hospital's charts, two at a time", { timeout: 0 }, async (t) => {
  let other = []
  for (const story of simulate(SEED, bySize({ usual: 200, full: 5000 })).filter(
    (each) => !needsNetwork(each),
  )) {
    const chart = new MemoryChart()
    const isHers = new RegExp(`\\|(${[...story.charts()][0].numbers.join('|')})\\b`)
    for (const { route, text, isTraining } of new Set(story.messages)) {
      if (isTraining || !isHers.test(text)) continue
      if (route === 'fhir') chart.store(JSON.parse(text).entry.map(({ resource }) => resource))
      else await chart.send(text)
    }
    const own = Array.from(chart.records.values(), ({ text }) => JSON.parse(text))
    const entries = [...entriesOf(own), ...entriesOf(other, 'Lake')]
    const { difference, widened } = compareChoice(
      entries,
      story.now + (story.number % 2) * 400 * DAY_MS,
    )
    t.same({ difference, widened }, { difference: undefined, widened: 0 }, `story ${story.number}`)
    other = own
  }
})

t.test('more of the same tests and drugs add nothing to the choice', { timeout: 0 }, async (t) => {
  const charts = await Promise.all([120, 240].map(wardResources))
  const [short, long] = charts.map((each, at) =>
    compareChoice(entriesOf(each), wardMs(120 * (at + 1))),
  )
  t.same({ ...long, opened: 0 }, { ...short, opened: 0, widened: 0, difference: undefined })
  t.ok(long.opened < short.opened * 1.25, `${short.opened} and ${long.opened} records are opened`)
})

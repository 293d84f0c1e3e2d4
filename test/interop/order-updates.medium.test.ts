// Goal: an update reaches its order from any department, or the reader sees both as a conflict.
import * as fc from 'fast-check'
import t from 'tap'
import { lastDayOf } from '../../clinical/course.ts'
import { summarize } from '../../clinical/summary/summarize.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { findConflicts } from '../../interop/validation/conflicts.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { at } from '../helpers/inputs/feed-messages.ts'
import { msh, PID, segment } from '../helpers/inputs/hl7v2.ts'
import { bySize } from '../helpers/runner/size.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory, resourcesIn } from '../helpers/worlds/reread.ts'

t.setTimeout(0)

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const SAMPLING = { seed: SEED, numRuns: bySize({ usual: 60, full: 1500 }) }
const EHR = 'EHR|Main'
const PHARMACY = 'RX|Pharmacy'
const CLINIC = 'CLINIC|Annex'
const LAB = 'LAB|Laboratory'
const WARFARIN = 'W5^Warfarin 5 mg tablet^L'
const SPELLINGS = ['5001', '05001', '5001^EHR']

const iso = (hour: number): string => `2024-03-01T${String(hour).padStart(2, '0')}:00:00+01:00`
const message = (type: string, sender: string, hour: number, ...segments: string[]): string =>
  [msh(type, at(hour), sender), PID, ...segments].join('\r')
const orc = (control: string, number: string, hour: number, more = {}): string =>
  segment('ORC', { 1: control, 2: number, 9: at(hour), ...more })

function drug(sender, hour, control, number = '5001', name = WARFARIN, more = {}): string {
  const common = orc(control, number, hour, more)
  return sender === PHARMACY
    ? message('RDE^O11', sender, hour, common, `RXE||${name}|5||mg`)
    : message('OMP^O09', sender, hour, common, `RXO|${name}|5||mg`)
}
const test = (sender, hour, control, name, number = '5001'): string =>
  message('ORM^O01', sender, hour, orc(control, number, hour), `OBR|1|${number}||${name}`)
const bare = (sender, hour, control, number = '5001'): string =>
  message('ORM^O01', sender, hour, orc(control, number, hour))
const given = (control: string, more = {}): string =>
  message('RAS^O17', EHR, 3, orc(control, '5001', 3, more), `RXA|0|1|${at(3)}||${WARFARIN}|5|mg`)

async function chartOf(messages: readonly string[]): Promise<MemoryChart> {
  const chart = new MemoryChart()
  await chart.send(...messages)
  return chart
}

/** Lists the statuses of the orders that name a drug or a test. A marked one ends in `?`. */
const statusesOf = (chart: MemoryChart): string[] =>
  [...chart.list('MedicationRequest'), ...chart.list('ServiceRequest').filter(({ code }) => code)]
    .map(({ status, meta }) => status + (meta.tag ? '?' : ''))
    .sort()

function readAt(chart: MemoryChart, hour: number) {
  const entries = resourcesIn(chart).map((json) => ({ source: 'city', record: json.id, json }))
  const options = { nowMs: Date.parse(iso(hour)) }
  const sourced = entries.map((each) => ({ ...each, reference: each.record }))
  return { ...summarize(entries, options), reported: findConflicts(sourced, options) }
}

/** Shuffles messages, and sends some of them twice. */
const arrivalsOf = (messages: string[]): fc.Arbitrary<string[]> =>
  fc.subarray(messages).chain((resent) => {
    const all = [...messages, ...resent]
    return fc.shuffledSubarray(all, { minLength: all.length })
  })
const describe = (messages: readonly string[]): string =>
  messages.join('\n').replaceAll(PID, '').replaceAll('\r', ' ')

t.test(`a stop with the number and the drug reaches its order (seed ${SEED})`, async (t) => {
  const spelling = fc.constantFrom(...SPELLINGS)
  const name = fc.constantFrom(WARFARIN, '77^WARFARIN SODIUM 5MG TAB^L', '78^Coumadin^L')
  const stories = fc
    .record({
      numbers: fc.tuple(spelling, spelling, spelling),
      name,
      stopper: fc.constantFrom([EHR, 'DC'], [PHARMACY, 'OD'], [PHARMACY, 'DC'], [CLINIC, 'DC']),
      isCopied: fc.boolean(),
      hasNamesake: fc.boolean(),
    })
    .chain(({ numbers, name, stopper: [sender, control], isCopied, hasNamesake }) => {
      const messages = [
        drug(EHR, 2, 'NW', numbers[0]),
        drug(sender, 5, control, numbers[1], name),
        ...(isCopied ? [drug(PHARMACY, 3, 'OK', numbers[2], name)] : []),
        ...(hasNamesake ? [drug('DAY|Hospice', 4, 'NW', '5001', 'M^Metformin^L')] : []),
      ]
      return fc.tuple(arrivalsOf(messages), fc.constant(hasNamesake))
    })
  for (const [messages, hasNamesake] of await fc.sample(stories, SAMPLING)) {
    const chart = await chartOf(messages)
    const { medicines, conflicts } = readAt(chart, 9)
    t.same(
      {
        statuses: statusesOf(chart),
        ends: chart.list('MedicationRequest').map(lastDayOf).filter(Boolean),
        current: medicines.map(({ name }) => name),
        conflicts,
      },
      {
        statuses: hasNamesake ? ['active', 'stopped'] : ['stopped'],
        ends: [iso(5)],
        current: hasNamesake ? ['Metformin'] : [],
        conflicts: [],
      },
      describe(messages),
    )
  }
})

t.test(`no stopped drug is current without a conflict (seed ${SEED})`, async (t) => {
  const number = fc.constantFrom(...SPELLINGS, '5001^RX', '5001^^2.999.1^ISO')
  const sender = fc.constantFrom(EHR, PHARMACY, CLINIC)
  const control = fc.constantFrom('DC', 'OD', 'CA', 'OC')
  const name = fc.constantFrom(WARFARIN, '78^Coumadin^L', '79^Anticoagulant per protocol^L', '80')
  const stop = fc.oneof(
    fc.tuple(sender, fc.constant(5), control, number, name).map((all) => drug(...all)),
    fc.tuple(sender, fc.constant(5), control, number).map((all) => bare(...all)),
    fc.tuple(sender, fc.constant(5), control, fc.constant('9')).map((all) => drug(...all)),
  )
  const copies = fc.array(number, { maxLength: 1 })
  const stories = fc
    .tuple(number, copies, stop)
    .chain(([placed, copied, stopping]) =>
      arrivalsOf([
        drug(EHR, 2, 'NW', placed),
        ...copied.map((each) => drug(PHARMACY, 3, 'NW', each)),
        stopping,
      ]),
    )
  for (const messages of await fc.sample(stories, SAMPLING)) {
    const { medicines, conflicts, reported } = readAt(await chartOf(messages), 9)
    const isShown = ({ text, message }): boolean => /Stopped|Cancelled/.test(text ?? message)
    const isDisputed = conflicts.some(isShown) && reported.some(isShown)
    t.ok(medicines.length === 0 || isDisputed, describe(messages))
  }
})

const ORDERED = drug(EHR, 2, 'NW')
const CT = test(EHR, 2, 'NW', 'CTA^CT abdomen^L')
const STORIES: [name: string, messages: string[], statuses: string[]][] = [
  ['two placers use one number', [ORDERED, drug(CLINIC, 3, 'NW')], ['active', 'active']],
  [
    'another sender stops another drug under the number',
    [ORDERED, drug(CLINIC, 3, 'DC', '5001', 'M^Metformin^L')],
    ['active', 'stopped'],
  ],
  [
    'two authorities use one number',
    [drug(EHR, 2, 'NW', '1^A'), drug(CLINIC, 3, 'DC', '1^B')],
    ['active?', 'stopped?'],
  ],
  ['the placer omits its namespace', [CT, bare(EHR, 3, 'CA', '5001^EHR')], ['revoked']],
  ['the pharmacy holds the drug', [ORDERED, drug(PHARMACY, 3, 'OH')], ['on-hold']],
  ['a test is changed', [CT, test(EHR, 3, 'XO', 'CTP^CT pelvis^L')], ['active?', 'unknown?']],
  ['a number covers two tests', [CT, test(EHR, 3, 'NW', 'CTP^CT pelvis^L')], ['active', 'active']],
  ['a filler cancels by name', [CT, test(LAB, 3, 'OC', '7^CT abdomen^L')], ['revoked']],
  ['a filler cancels by its code', [CT, test(LAB, 3, 'OC', '7^Abd^L')], ['active?', 'revoked?']],
  [
    'the placer settles the doubt',
    [ORDERED, drug(PHARMACY, 3, 'OD', '9'), drug(EHR, 4, 'DC')],
    ['stopped', 'stopped'],
  ],
  [
    'a dispense discontinues the order',
    [ORDERED, drug(PHARMACY, 3, 'OD').replace('RDE^O11', 'RDS^O13')],
    ['stopped'],
  ],
  ['a dose discontinues the order', [ORDERED, given('DC')], ['stopped']],
  ['a dose says that it is discontinued', [ORDERED, given('RE', { 5: 'DC' })], ['stopped']],
]

t.test('each story ends alike in both orders, and a mark is a conflict', async (t) => {
  const validator = await loadValidator()
  for (const [name, story, expected] of STORIES) {
    for (const messages of [story, story.toReversed()]) {
      const chart = await chartOf(messages)
      t.same(statusesOf(chart), expected, name)
      const count = expected.some((each) => each.endsWith('?')) ? 1 : 0
      t.equal(readAt(chart, 9).reported.length, count, name)
      const issues = resourcesIn(chart).flatMap((each) => validator.validate(each))
      t.same(
        issues.filter(({ severity }) => severity === 'error'),
        [],
      )
      for (const each of messages) t.same((await chart.send(each)).resources, [], `${name}: resent`)
    }
  }
})

t.test("another department's change of a dosage is a conflict until the order ends", async (t) => {
  const placed = `${ORDERED}\rTQ1|1||QD\rRXR|PO`
  const cases: [control: string, segments: string, expected?: RegExp][] = [
    ['XX', `TQ1|1||QD|||||${at(3)}`, /the end as 2024-03-01/],
    ['XO', `TQ1|1|||||||${at(3)}`, /the end as 2024-03-01/],
    ['XO', 'TQ1|1||Q1W', /once a day.*the schedule as once a week/],
    ['SC', 'TQ1|1||QD~PRN', /the schedule as once a day, as needed/],
    ['XX', 'TQ1|1||77&Mondays&L', /the schedule as Mondays/],
    ['XX', 'TQ1|1||QD|||3^d', /the end as for 3 days/],
    ['XX', 'TQ1|1||QD||||||||skip Sundays', /the instructions as skip Sundays/],
    ['XX', 'RXR|IV', /the route as IV/],
    ['XX', 'TQ1|1||Q24H|1800\rRXR|PO'],
    ['OK', 'TQ1|1||QD||||||||Take 1 tablet daily\rRXR|ORAL'],
  ]
  for (const [control, segments, expected] of cases) {
    const story = [placed, `${drug(PHARMACY, 3, control)}\r${segments}`]
    for (const messages of [story, story.toReversed()]) {
      const chart = await chartOf(messages)
      const { conflicts, reported } = readAt(chart, 9)
      t.same([conflicts.length, reported.length], expected ? [1, 1] : [0, 0], describe(messages))
      if (expected) t.match(conflicts[0]?.text, expected)
      for (const each of messages) t.same((await chart.send(each)).resources, [], 'resent')
      await chart.send(drug(EHR, 4, 'DC'))
      t.same(readAt(chart, 9).conflicts, [])
    }
  }
})

t.test('the first schedule of an encoded order does not dispute a later one', async (t) => {
  const encoded = (hour: number, control: string, rest: string): string =>
    message('RDE^O11', EHR, hour, orc(control, '5001', hour), `RXE||${WARFARIN}|5||mg${rest}`)
  const countAfter = async (...later: string[]): Promise<number> =>
    readAt(await chartOf([encoded(2, 'NW', '\rTQ1|1||QD'), ...later]), 9).conflicts.length
  const weekly = encoded(3, 'XO', '\rTQ1|1||Q1W')
  t.equal(await countAfter(encoded(3, 'XO', '||^as the clinic says')), 0)
  t.equal(await countAfter(weekly, `${drug(PHARMACY, 4, 'OK')}\rTQ1|1||QD`), 0)
})

t.test('the sender is warned of an update that changes no order', async (t) => {
  const warningsOf = async (update: string): Promise<readonly string[]> =>
    (await new MemoryChart().send(ORDERED, update)).warnings
  t.match(await warningsOf(bare(PHARMACY, 3, 'DC', 'ORD5001')), [/the chart does not have/])
  t.same(await warningsOf(bare(EHR, 3, 'DC')), [])
  const { conversions } = convertMessage(Buffer.from(given('HD')))
  t.match(conversions[0]!.warnings.join(), /only to discontinue it/)
})

t.test('the original of a dose with a stop reduces to one that lists only the dose', async (t) => {
  const [original] = (await chartOf([given('DC')])).list('DocumentReference')
  t.equal(original.context.related.length, 2)
  t.match(releasedForms(original).get('0.5.0'), { context: { related: { length: 1 } } })
})

t.test('a stop that lies ahead ends the drug only then', async (t) => {
  const planned = drug(EHR, 3, 'DC', '5001', WARFARIN, { 15: at(12) })
  const currentAt = async (hour, ...messages) => {
    const charts = await Promise.all([messages, messages.toReversed()].map(chartOf))
    return charts.map((chart) => readAt(chart, hour).medicines.length)
  }
  t.same(await currentAt(9, ORDERED, planned), [1, 1])
  t.same(await currentAt(13, ORDERED, planned), [0, 0])
  t.same(await currentAt(9, ORDERED, planned, drug(PHARMACY, 4, 'DR')), [1, 1], 'confirmed')
  t.same(await currentAt(9, ORDERED, planned, drug(EHR, 4, 'DC')), [0, 0], 'brought forward')
  t.same(await currentAt(9, ORDERED, planned, drug(PHARMACY, 4, 'OD')), [0, 0], 'by the pharmacy')
  const startsLater = drug(EHR, 2, 'NW', '5001', WARFARIN, { 15: at(12) })
  t.same(await currentAt(9, startsLater, planned), [0, 0], 'ORC-15 repeats the start')
  const confirmed = await chartOf([ORDERED, planned, drug(PHARMACY, 14, 'DR')])
  t.same(statusesOf(confirmed), ['stopped'])
  const missed = await chartOf([drug(EHR, 2, 'NW', '9'), planned])
  t.equal(readAt(missed, 13).conflicts.length, 1, 'it has missed its order')
})

t.test('a dated stop for a special reason disputes only an order from before it', async (t) => {
  const stop = drug(EHR, 5, 'DC', '5001', WARFARIN, { 16: '^INR too high' })
  const conflictsWithOrderAt = async (hour) =>
    readAt(await chartOf([ORDERED, stop, drug(EHR, hour, 'NW', '9')]), 9).conflicts.length
  t.equal(await conflictsWithOrderAt(3), 1)
  t.equal(await conflictsWithOrderAt(7), 0)
})

t.test('a correction reaches a report or a dose under another spelling', async (t) => {
  const report = (hour, number, status, value, code = 'K^Potassium^L') =>
    message(
      'ORU^R01',
      LAB,
      hour,
      segment('OBR', { 3: number, 4: code, 7: at(1), 25: status }),
      segment('OBX', { 1: '1', 2: 'NM', 3: code, 5: value, 11: status }),
    )
  const dose = (sender, hour, number, action) =>
    message(
      'RAS^O17',
      sender,
      hour,
      orc('RE', number, hour),
      segment('RXA', { 3: at(1), 5: WARFARIN, 6: '5', 7: 'mg', 20: 'CP', 21: action }),
    )
  const first = report(2, 'F1^LAB', 'F', '6.8')
  const stories: [string[], string, unknown[]][] = [
    [[first, report(3, 'F1', 'C', '4.1')], 'Observation', [4.1]],
    [[first, report(3, 'F1', 'C', '140', 'NA^Sodium^L')], 'Observation', [140, 6.8]],
    [[first, report(3, 'F1^POC', 'F', '4.1')], 'Observation', [4.1, 6.8]],
    [
      [dose(EHR, 2, '5001^EHR', 'A'), dose(PHARMACY, 3, '5001', 'D')],
      'MedicationAdministration',
      ['entered-in-error'],
    ],
  ]
  for (const [story, type, expected] of stories) {
    for (const messages of [story, story.toReversed()]) {
      const records = (await chartOf(messages)).list(type)
      const found = records.map((each) => each.valueQuantity?.value ?? each.status)
      t.same(found.sort(), expected, describe(messages))
    }
  }
})

t.test('a reread joins a stop that release 0.5.0 stored beside its order', async (t) => {
  const messages = [ORDERED, drug(PHARMACY, 5, 'OD')]
  const chart = new MemoryChart()
  for (const each of messages) {
    const resources = resourcesIn(await chartOf([each]))
    chart.store(resources.map((one) => releasedForms(one).get('0.5.0') ?? one))
  }
  t.same(statusesOf(chart), ['active', 'stopped'])
  t.same(chart.list('MedicationRequest').map(lastDayOf), ['', ''])
  await rereadInMemory(chart)
  t.same(statusesOf(chart), ['entered-in-error', 'stopped'])
  await chart.send(...messages)
  t.same(statusesOf(chart), ['entered-in-error', 'stopped'], 'a resend makes no second record')
  t.same(await rereadInMemory(chart), { changes: [], left: [] })
})

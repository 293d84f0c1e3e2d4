// Goal: each field of a pharmacy message that can change how much is taken, how often or until when
// reaches the reader's line, or marks it as incomplete.
import fc from 'fast-check'
import t from 'tap'
import { describeValue } from '../../clinical/facts.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { sent } from '../helpers/inputs/feed-messages.ts'
import { convert, segment } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory, resourcesIn } from '../helpers/worlds/reread.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const DRUG = 'WARF^Warfarin^L'
const INCOMPLETE = /incomplete: the original message says more/
/** What each segment has unless a case says otherwise. */
const PLAIN = {
  ORC: { 1: 'NW', 2: 'P1' },
  RXO: { 1: DRUG, 2: '1', 4: 'TAB' },
  RXE: { 2: DRUG, 3: '1', 5: 'TAB' },
  RXA: { 3: '202403010800', 5: DRUG, 6: '1', 7: 'TAB' },
  RXC: { 1: 'A', 2: 'K^Potassium^L', 3: '20', 4: 'mL' },
  TQ1: { 1: '1', 3: 'QD' },
}

/** A message with these segments, each with its plain fields and the given ones. */
function messageOf(segments, hour = 9) {
  const lines = Object.entries(segments).map(([name, more]) =>
    segment(name, { ...PLAIN[name], ...more }),
  )
  return sent('RXA' in segments ? 'RAS^O17' : 'RDE^O11', hour, ...lines)
}
const medicineIn = (resources) =>
  resources.find(({ resourceType }) => resourceType.startsWith('Medication'))
const lineOf = (segments) => describeValue(medicineIn(convert(messageOf(segments)).resources))

/** An order or a dose in which one segment has these fields. */
function withFields(name, fields) {
  if (name === 'RXA') return { ORC: {}, RXA: fields }
  if (name === 'RXO') return { ORC: {}, RXO: fields, TQ1: {} }
  // TQ1 would take precedence over the older timing fields.
  const hasOlderTiming = (name === 'ORC' && 7 in fields) || (name === 'RXE' && 1 in fields)
  return { ORC: {}, RXE: {}, ...(!hasOlderTiming && { TQ1: {} }), [name]: fields }
}

/** The segment, its fields, and what the line must say. */
const CASES = [
  ['ORC', { 7: '^BID^D5' }, /twice a day for 5 days/],
  ['ORC', { 7: '^BID^^^^^^^^^M30' }, /each dose over M30/],
  ['ORC', { 7: '^BID^^^^^^^^S&P0' }, INCOMPLETE],
  ['ORC', { 7: '^BID^^^when healed' }, INCOMPLETE],
  ['ORC', { 15: '20240305' }, /takes effect on 2024-03-05/],
  ['TQ1', { 2: '2' }, /quantity 2/],
  ['TQ1', { 2: '1/2' }, INCOMPLETE],
  ['TQ1', { 3: '200571&Once weekly on Monday&L', 4: '0900' }, /Once weekly on Monday at 09:00/],
  ['TQ1', { 3: '200571', 4: '0900' }, /unnamed schedule \(code 200571\) at 09:00/],
  ['TQ1', { 3: 'QD&Daily except Sunday&L' }, /once a day.*Daily except Sunday/],
  ['TQ1', { 3: 'BID~77&on dialysis days&L' }, /BID, on dialysis days/],
  ['TQ1', { 3: '^^^^7^d', 4: '0900' }, /every 7 d at 09:00/],
  ['TQ1', { 3: 'QD^DW^20240304^20240304' }, INCOMPLETE],
  ['TQ1', { 3: 'QD^^^^^^^AC^30^min' }, INCOMPLETE],
  ['TQ1', { 4: '0900~9pm' }, INCOMPLETE],
  ['TQ1', { 5: '6^h' }, /every 6 hours/],
  ['TQ1', { 5: '6^h~18^h' }, INCOMPLETE],
  ['TQ1', { 6: '3^d' }, /for 3 days/],
  ['TQ1', { 7: 'after surgery' }, INCOMPLETE],
  ['TQ1', { 8: 'discharge' }, INCOMPLETE],
  ['TQ1', { 9: 'PRN' }, /as needed/],
  ['TQ1', { 10: 'if INR below 3' }, /if INR below 3/],
  ['TQ1', { 11: 'skip Sundays' }, /skip Sundays/],
  ['TQ1', { 13: '30^min' }, /each dose over 30 min/],
  ['TQ1', { 14: '4' }, /4 doses in all/],
  ['TQ1', { 14: '3-4' }, INCOMPLETE],
  ['RXO', { 3: '2' }, /1 to 2 TAB/],
  ['RXO', { 5: 'TBER^Extended release tablet^L' }, /Extended release tablet/],
  ['RXO', { 6: '^halve on day 3' }, /halve on day 3/],
  ['RXO', { 7: '^with food' }, /with food/],
  ['RXO', { 17: 'H2' }, /per 2 h/],
  ['RXO', { 18: '5', 19: 'mg', 25: '2', 26: 'mL' }, /strength 5 mg per 2 mL/],
  ['RXO', { 21: '10', 22: 'mL/h' }, /at 10 mL\/h/],
  ['RXO', { 21: 'titrate' }, INCOMPLETE],
  ['RXO', { 23: '1.5^mg' }, /at most 1\.5 mg per day/],
  ['RXE', { 1: '^Q8H' }, /every 8 hours/],
  ['RXE', { 3: '1~2' }, INCOMPLETE],
  ['RXE', { 4: '2' }, /1 to 2 TAB/],
  ['RXE', { 6: 'XR' }, /XR/],
  ['RXE', { 7: '^with food' }, /with food/],
  ['RXE', { 19: '1.5^mg' }, /at most 1\.5 mg per day/],
  ['RXE', { 19: 'three^mg' }, INCOMPLETE],
  ['RXE', { 21: '^one week at a time' }, /one week at a time/],
  ['RXE', { 22: 'H2' }, /per 2 h/],
  ['RXE', { 23: 'titrate' }, INCOMPLETE],
  ['RXE', { 25: '5', 26: 'mg' }, /strength 5 mg/],
  ['RXE', { 25: '5/325', 26: 'mg' }, /strength 5\/325 mg/],
  ['RXE', { 2: 'W^Warfarin 2.5 mg^L', 25: '5', 26: 'mg' }, /strength 5 mg/],
  ['RXE', { 25: '250', 26: 'mg', 33: '5', 34: 'mL' }, /strength 250 mg per 5 mL/],
  ['RXC', {}, /Potassium 20 mL/],
  ['RXC', { 3: 'to volume' }, INCOMPLETE],
  ['RXC', { 5: '2', 6: 'mmol', 8: '1', 9: 'mL' }, /Potassium at a strength of 2 mmol per 1 mL/],
  ['RXA', { 6: '1~2' }, /incomplete/],
  ['RXA', { 8: 'ER' }, /ER/],
  ['RXA', { 12: 'H2', 13: '5', 14: 'mg' }, /per 2 h.*strength 5 mg/],
  ['RXA', { 6: '1/2', 13: '5', 14: 'mg', 23: '2', 24: 'mL' }, /1\/2 TAB; strength 5 mg per 2 mL/],
]

async function chartOf(...messages) {
  const chart = new MemoryChart()
  await chart.send(...messages)
  return chart
}
const linesIn = (chart) => chart.list('MedicationRequest').map(describeValue)

t.test('each field reaches the line, or marks it', async (t) => {
  for (const [name, fields, expected] of CASES) {
    const line = lineOf(withFields(name, fields))
    t.match(line, expected, `${name} ${JSON.stringify(fields)}`)
    if (expected !== INCOMPLETE) t.notMatch(line, INCOMPLETE)
  }
})

t.test('the sender is told which field marked the line', async (t) => {
  const { uncharted } = convert(messageOf({ ORC: {}, RXE: { 19: 'three' }, TQ1: { 4: '9am' } }))
  t.strictSame(uncharted, ['RXE-19', 'TQ1-4'])
})

t.test('what adds nothing stays off the line', async (t) => {
  for (const [name, fields] of [
    ['ORC', { 15: '202403010930' }],
    ['TQ1', { 3: 'QD&Once daily&HL70335' }],
    ['RXE', { 2: 'W^Warfarin 5MG tablet^L', 6: 'TAB', 25: '5', 26: 'mg' }],
    ['RXE', { 19: '0' }],
  ])
    t.equal(lineOf(withFields(name, fields)), '1 TAB once a day', JSON.stringify(fields))
})

t.test('a code that only lists the times of day is no unknown schedule', async (t) => {
  const timing = { code: { text: '0800 & 1800' }, repeat: { timeOfDay: ['08:00:00', '18:00:00'] } }
  const request = { resourceType: 'MedicationRequest', dosageInstruction: [{ timing }] }
  t.equal(describeValue(request), 'at 08:00, 18:00')
})

t.test("the prescriber's maximum holds unless the pharmacy gives one", async (t) => {
  const order = (rxe) => lineOf({ ORC: {}, RXO: { 23: '3^mg' }, RXE: rxe, TQ1: {} })
  t.match(order({}), /at most 3 mg/)
  t.match(order({ 19: '2^mg' }), /at most 2 mg/)
  t.notMatch(order({ 19: '""' }), /at most/)
})

t.test('a change keeps the details that it does not replace, in either order', async (t) => {
  const weekly = { 3: '77&Weekly on Monday&L', 8: 'discharge' }
  const placed = messageOf({ ORC: {}, RXE: { 19: '15^mg', 25: '5', 26: 'mg' }, TQ1: weekly })
  const incomplete = 'incomplete: the original message says more'
  for (const [change, line] of [
    [
      { RXE: { 3: '2' } },
      `2 TAB Weekly on Monday, at most 15 mg per day, strength 5 mg, ${incomplete}`,
    ],
    [{ RXE: {}, TQ1: { 3: 'BID' } }, '1 TAB twice a day, at most 15 mg per day, strength 5 mg'],
    [{ RXE: { 19: '""', 25: '1', 26: 'mg' }, TQ1: {} }, '1 TAB once a day, strength 1 mg'],
    [{ RXE: { 25: '""' }, TQ1: {} }, '1 TAB once a day, at most 15 mg per day'],
    [{ RXE: { 2: 'APIX^Apixaban^L' }, TQ1: {} }, '1 TAB once a day'],
  ]) {
    const changed = messageOf({ ORC: { 1: 'XO' }, ...change }, 10)
    t.strictSame(linesIn(await chartOf(placed, changed)), [line])
    t.strictSame(linesIn(await chartOf(changed, placed)), [line])
  }
})

t.test(`a record of release 0.5.0 gains its details by a reread (seed ${SEED})`, async (t) => {
  for (const [name, fields] of fc.sample(fc.constantFrom(...CASES), { seed: SEED, numRuns: 15 })) {
    const segments = withFields(name, fields)
    const chart = await chartOf(messageOf(segments))
    chart.store(resourcesIn(chart).map((each) => releasedForms(each).get('0.5.0') ?? each))
    const count = chart.records.size
    t.strictSame((await rereadInMemory(chart)).left, [])
    t.equal(describeValue(medicineIn(resourcesIn(chart))), lineOf(segments), JSON.stringify(fields))
    await chart.send(messageOf(segments, 11))
    t.equal(chart.records.size, count + 1, 'a resend adds only its original')
  }
})

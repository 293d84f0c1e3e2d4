// Goal: each field of a pharmacy message that can change how much is taken, how often or until when
// reaches the reader's line, or marks it as incomplete.
import * as fc from 'fast-check'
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
  ['TQ1', { 3: 'BID&Twice a week&L' }, /twice a day.*Twice a week/],
  ['TQ1', { 3: 'Q6H&Every 6 hours as needed&L' }, /every 6 hours.*as needed/],
  ['TQ1', { 3: 'PRN&Every 4 hours as needed&L' }, /Every 4 hours as needed/],
  ['TQ1', { 3: '200571^Once weekly^L' }, /Once weekly/],
  ['TQ1', { 3: 'Q1J1', 5: '12^h' }, /every 12 hours.*Q1J1/],
  ['TQ1', { 11: 'with food~skip Sundays' }, INCOMPLETE],
  ['TQ2', { 2: 'S' }, INCOMPLETE],
  ['ORC', { 15: 'after surgery' }, /takes effect after surgery/],
  ['RXE', { 6: 'TBER' }, /form TBER/],
  ['RXE', { 2: 'W^Warfarin 2,5 mg^L', 25: '5', 26: 'mg' }, /strength 5 mg/],
  ['RXE', { 4: '3', 19: '1.5^mg' }, /at most 1\.5 mg per day/],
  ['RXA', { 6: '1/2', 7: 'TAB ER', 8: 'ER' }, /1\/2 TAB ER; form ER/],
  ['TQ1', { 3: '^^^^7^d', 4: '0900' }, /every 7 d at 09:00/],
  ['TQ1', { 3: 'QD^DW^20240304^20240304' }, INCOMPLETE],
  ['TQ1', { 3: 'QD^^^^^^^AC^30^min' }, INCOMPLETE],
  ['TQ1', { 4: '0900~9pm' }, INCOMPLETE],
  ['TQ1', { 3: '', 4: '0900' }, /at 09:00, no frequency stated$/],
  ['TQ1', { 3: '', 4: '0900', 11: 'with food' }, /no frequency stated outside the text/],
  ['TQ1', { 3: 'BID', 4: '0800~1400~2000' }, /the times do not fit the frequency/],
  ['TQ1', { 3: 'Q8H', 4: '0600~1400~2200' }, /22:00$/],
  ['TQ1', { 3: 'QJ1', 4: '0900' }, /once a week on Monday at 09:00/],
  ['TQ1', { 3: 'Q2J37' }, /twice every 2 weeks on Wednesday, Sunday/],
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
  ['RXO', { 23: '1.5^mg' }, /daily total 1\.5 mg/],
  ['RXE', { 1: '^Q8H' }, /every 8 hours/],
  ['RXE', { 3: '1~2' }, INCOMPLETE],
  ['RXE', { 4: '2' }, /1 to 2 TAB/],
  ['RXE', { 6: 'XR' }, /XR/],
  ['RXE', { 7: '^with food' }, /with food/],
  ['RXE', { 19: '1.5^mg' }, /daily total 1\.5 mg/],
  ['RXE', { 4: '3', 19: 'three^mg' }, /at most three mg per day/],
  ['RXE', { 21: '^one week at a time' }, /one week at a time/],
  ['RXE', { 22: 'H2' }, /per 2 h/],
  ['RXE', { 23: 'titrate' }, INCOMPLETE],
  ['RXE', { 25: '5', 26: 'mg' }, /strength 5 mg/],
  ['RXE', { 25: '5/325', 26: 'mg' }, /strength 5\/325 mg/],
  ['RXE', { 2: 'W^Warfarin 2.5 mg^L', 25: '5', 26: 'mg' }, /strength 5 mg/],
  ['RXE', { 25: '250', 26: 'mg', 33: '5', 34: 'mL' }, /strength 250 mg per 5 mL/],
  ['RXC', {}, /Potassium 20 mL/],
  ['RXC', { 3: 'to volume' }, INCOMPLETE],
  ['RXC', { 5: '2', 6: 'mmol', 8: '1', 9: 'mL' }, /Potassium of strength 2 mmol per 1 mL/],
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
  const { uncharted } = convert(messageOf({ ORC: {}, RXE: { 23: 'titrate' }, TQ1: { 4: '9am' } }))
  t.strictSame(uncharted, ['RXE-23', 'TQ1-4'])
})

t.test('what adds nothing stays off the line', async (t) => {
  for (const [name, fields] of [
    ['ORC', { 15: '202403010930' }],
    ['TQ1', { 3: 'QD&Once daily&HL70335' }],
    ['RXE', { 2: 'W^Warfarin 5MG tablet^L', 6: 'TAB', 25: '5', 26: 'mg' }],
    ['RXE', { 19: '0' }],
    ['TQ1', { 3: 'QD&QD&L' }],
    ['RXE', { 6: 'TAB^Oral tablet^L' }],
  ])
    t.equal(lineOf(withFields(name, fields)), '1 TAB once a day', JSON.stringify(fields))
})

t.test('a code that only lists the times of day is no unknown schedule', async (t) => {
  const timing = { code: { text: '0800 & 1800' }, repeat: { timeOfDay: ['08:00:00', '18:00:00'] } }
  const request = { resourceType: 'MedicationRequest', dosageInstruction: [{ timing }] }
  t.equal(describeValue(request), 'at 08:00, 18:00')
})

t.test('what the prescriber asked for is not dropped unnoticed when an RXE follows', async (t) => {
  const asNeeded = { 3: 'Q6H~PRN' }
  for (const [segments, expected] of [
    [{ RXO: { 23: '3^mg' }, RXE: {}, TQ1: asNeeded }, /at most 3 mg/],
    [{ RXO: { 23: '3^mg' }, RXE: { 19: '0' }, TQ1: asNeeded }, /at most 3 mg/],
    [
      { RXO: { 23: '3^mg' }, RXE: { 19: '2^mg' }, TQ1: asNeeded },
      /as needed, at most 2 mg per day$/,
    ],
    [{ RXO: { 23: '3^mg' }, RXE: { 19: '""' }, TQ1: asNeeded }, /as needed$/],
    [{ RXO: { 23: '3^mg' }, RXE: {}, TQ1: { 3: 'Q4-6H' } }, /at most 3 mg/],
    [{ RXO: { 7: '^Mondays only' }, RXE: {} }, /the prescriber wrote: Mondays only/],
    [{ RXO: { 18: '2.5', 19: 'mg' }, RXE: {} }, /strength 2\.5 mg/],
    [{ RXO: { 18: '2.5', 19: 'mg' }, RXE: { 2: 'C^Coumadin^L' } }, /^1 TAB$/],
    [{ RXO: {}, RXC: {}, RXE: {} }, INCOMPLETE],
    [{ RXO: {}, TQ1: asNeeded, RXE: { 1: '^Q6H' } }, INCOMPLETE],
    [{ RXO: {}, TQ1: { 14: '12' }, RXE: { 1: '^QD' } }, INCOMPLETE],
    [{ RXO: {}, TQ1: {}, RXE: { 1: '^BID' } }, /^1 TAB twice a day$/],
    [{ RXE: { 1: '^Q1W' }, TQ1: { 3: '', 7: '20240301' } }, INCOMPLETE],
  ])
    t.match(lineOf({ ORC: {}, ...segments }), expected, JSON.stringify(segments))
})

/** Checks the line of an order after a change, whichever message arrives first. */
async function expectAfterChange(t, placed, change, line) {
  const changed = messageOf({ ORC: { 1: 'XO' }, ...change }, 10)
  t.strictSame(linesIn(await chartOf(placed, changed)), [line])
  t.strictSame(linesIn(await chartOf(changed, placed)), [line])
}

t.test('a change keeps the details that it does not replace', async (t) => {
  const placed = messageOf({
    ORC: {},
    RXE: { 6: 'XR', 19: '15^mg', 25: '5', 26: 'mg' },
    TQ1: { 3: '77&Mondays as needed&L', 8: 'discharge', 9: 'PRN' },
  })
  const limit = 'at most 15 mg per day'
  const schedule = (dose) => `${dose} Mondays as needed`
  const incomplete = 'incomplete: the original message says more'
  const lineOfPlaced = linesIn(await chartOf(placed))[0]
  for (const [change, line] of [
    [{ RXE: { 3: '2' } }, `${schedule('2 TAB')}, ${limit}, strength 5 mg, form XR, ${incomplete}`],
    [{ RXE: { 6: 'TAB' }, TQ1: {} }, `1 TAB once a day, ${limit}, strength 5 mg`],
    [{ RXE: { 6: '""', 19: '""', 25: '1', 26: 'mg' }, TQ1: {} }, '1 TAB once a day, strength 1 mg'],
    [{ RXE: { 19: '5^mg', 25: '""' }, TQ1: {} }, '1 TAB once a day, daily total 5 mg, form XR'],
    [{ RXE: { 2: 'WARF^Warfarin 1 mg^L' }, TQ1: {} }, `1 TAB once a day, ${limit}`],
    [{ ORC: { 1: 'HD' }, RXE: { 3: '', 25: '1', 26: 'mg' } }, lineOfPlaced],
    [{ RXE: { 2: 'APIX^Apixaban^L' }, TQ1: {} }, '1 TAB once a day'],
    [
      { RXE: { 3: '', 19: '4^mg', 25: '2', 26: 'mg' } },
      `${schedule('1 TAB')}, at most 4 mg per day, strength 2 mg, form XR, ${incomplete}`,
    ],
  ])
    await expectAfterChange(t, placed, change, line)
})

t.test('a change without a pattern keeps the frequency, or says that it has none', async (t) => {
  const weekly = { 3: 'Q1W', 4: '0900' }
  const incomplete = 'incomplete: the original message says more'
  for (const [placed, change, line] of [
    [weekly, { 4: '2000' }, 'once a week at 20:00'],
    [weekly, { 8: '20240601' }, 'once a week at 09:00'],
    [weekly, { 14: '4' }, 'once a week at 09:00 (4 doses in all)'],
    [{ 3: '77&Mondays&L' }, { 4: '2000' }, 'Mondays at 20:00'],
    [{ 3: 'Q1W~PRN', 6: '4^wk' }, { 4: '2000' }, 'once a week at 20:00 for 4 weeks, as needed'],
    [{ 3: 'Q1W', 6: '4^wk' }, { 7: '20240302' }, `once a week, ${incomplete}`],
    [{ 11: 'except Sundays' }, { 4: '2000' }, `once a day at 20:00, ${incomplete}`],
    [weekly, { 3: '""', 4: '2000' }, 'at 20:00, no frequency stated'],
    [{ 3: '', 4: '0900' }, { 3: 'Q1W' }, 'once a week'],
  ]) {
    const order = messageOf({ ORC: {}, RXE: {}, TQ1: placed })
    await expectAfterChange(t, order, { RXE: {}, TQ1: { 3: '', ...change } }, `1 TAB ${line}`)
  }
})

t.test("a schedule's daily total and a mixture's strengths do not outlive them", async (t) => {
  const placed = messageOf({ ORC: {}, RXE: { 19: '5^mg' }, TQ1: {}, RXC: { 5: '2', 6: 'mmol' } })
  const change = { RXE: { 3: '2' }, RXC: { 2: 'MG^Magnesium^L' } }
  await expectAfterChange(t, placed, change, '2 TAB once a day; Magnesium 20 mL')
})

t.test('a strength that comes alone applies to each step of a taper', async (t) => {
  const placed = `${messageOf({ ORC: {}, RXE: {}, TQ1: { 3: 'BID', 6: '2^d' } })}\rTQ1|2||QD`
  const line = '1 TAB twice a day for 2 days, strength 5 mg; then 1 TAB once a day, strength 5 mg'
  await expectAfterChange(t, placed, { RXE: { 3: '', 25: '5', 26: 'mg' } }, line)
})

t.test("the reduction of a dose keeps the sender's own text", async (t) => {
  const message = messageOf({ ORC: {}, RXA: { 6: '1/2', 7: 'form ER', 8: 'ER' } })
  const dose = medicineIn(convert(message).resources)
  t.equal(releasedForms(dose).get('0.5.0').dosage.text, '1/2 form ER')
})

t.test(`a record of release 0.5.0 gains its details by a reread (seed ${SEED})`, async (t) => {
  for (const [name, fields] of await fc.sample(fc.constantFrom(...CASES), {
    seed: SEED,
    numRuns: 15,
  })) {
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

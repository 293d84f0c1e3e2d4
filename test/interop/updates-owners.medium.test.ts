// Goal: the owner of a fact decides it, in whatever order the messages of different senders arrive.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { SeededRandom } from '../../interop/fhir/seeded-random.ts'
import { keysOf } from '../../interop/updates/keys.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { CROSSING_CASES, isMet, patientOf } from '../helpers/inputs/crossing-cases.ts'
import {
  al1,
  chartLines,
  dg1,
  filler,
  from,
  iam,
  pharmacy,
  placer,
  potassium,
  prescriber,
  pressure,
  prose,
  radiology,
  registration,
  report,
  senderOf,
} from '../helpers/inputs/departments.ts'
import { at, sent } from '../helpers/inputs/feed-messages.ts'
import { segment } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { bySize } from '../helpers/runner/size.ts'
import {
  drug,
  allergy,
  results,
  update,
  ORDERED,
  ALLERGIC,
  MEASURED,
  BY_CONTENT,
  BY_SENDER,
} from './owner-stories.ts'

t.setTimeout(0)

/** In time, sender by sender from the last, and mixed. Each sender's own order is kept. */
function deliveries(inputs: string[], random: SeededRandom): string[][] {
  const queues = [...Map.groupBy(inputs, senderOf).values()]
  const mixed = () => {
    const left = queues.map((queue) => [...queue])
    return inputs.map(() => {
      const waiting = left.filter(({ length }) => length > 0)
      return waiting[random.below(waiting.length)].shift()
    })
  }
  const all = [inputs, queues.toReversed().flat(), mixed(), mixed()]
  return [...new Map(all.map((each) => [each.join(), each])).values()]
}

async function chartAfter(inputs: string[], stored = []) {
  const chart = new MemoryChart()
  chart.store(stored)
  await chart.send(...inputs)
  return chart
}

const linesOf = (chart, types) =>
  Object.fromEntries(types.map((type) => [type, chartLines(chart, type)]))

t.test('the cases of messages that cross', async (t) => {
  // A move between patients needs their accounts, so only gateway/feed/feed-streams.ts has it.
  const ofOnePatient = CROSSING_CASES.filter(
    ({ messages }) => new Set(messages.map(patientOf)).size === 1,
  )
  for (const { name, messages, expectations } of ofOnePatient) {
    for (const inputs of deliveries(messages, new SeededRandom(1))) {
      const resources = [...(await chartAfter(inputs)).records.values()].map(({ text }) =>
        JSON.parse(text),
      )
      t.same(
        expectations.filter((each) => !isMet(each, resources)),
        [],
        name,
      )
    }
  }
})

t.test('each story gives its chart in valid FHIR, and a resend changes nothing', async (t) => {
  const validator = await loadValidator()
  for (const story of [...BY_CONTENT, ...BY_SENDER]) {
    const [name, inputs, expected] = story
    const orders = deliveries(inputs, new SeededRandom(2))
    const isRelayed = BY_CONTENT.includes(story) && orders.length > 1
    const relayed = isRelayed
      ? orders.slice(0, 2).map((all) => all.map((each) => from('ENGINE', each)))
      : []
    for (const arrivals of [...orders, ...relayed]) {
      const chart = await chartAfter(arrivals)
      t.same(linesOf(chart, Object.keys(expected)), expected, `${name}: ${arrivals.map(senderOf)}`)
      if (arrivals !== orders[0]) continue
      const issues = [...chart.records.values()].flatMap(({ text }) =>
        validator.validate(JSON.parse(text)),
      )
      const { resources } = await chart.send(arrivals.at(-1))
      t.same([...issues.filter(({ severity }) => severity === 'error'), ...resources], [], name)
    }
  }
})

t.test(
  "another sender's correction stands beside the result until its laboratory decides",
  async (t) => {
    const chart = await chartAfter([MEASURED, from('EHR', report(5, 'C', potassium('4', 'C')))])
    t.same(chartLines(chart, 'Observation'), ['4 corrected ?', '6 final ?'])
    await chart.send(report(4, 'C', potassium('4', 'C')))
    t.same(chartLines(chart, 'Observation'), ['4 corrected', '4 entered-in-error ?'])
  },
)

t.test('a forwarded cancellation that overtakes the real one leaves the report', async (t) => {
  const forwarded = from('EHR', report(4, 'X', potassium('6', 'X')))
  const chart = await chartAfter([MEASURED, forwarded, report(3, 'X')])
  t.same(chartLines(chart, 'DiagnosticReport'), ['PANEL cancelled 1'])
})

t.test('a scheduler may shorten the status of an appointment', async (t) => {
  const sch = segment('SCH', { 1: 'A1', 11: `^^30^${at(2)}`, 25: 'Comp' })
  const chart = await chartAfter([sent('SIU^S14', 3, sch)])
  t.equal(chart.list('Appointment')[0].status, 'fulfilled')
})

// Inputs, and the records that commit 0b3c5777 made of them, without the original messages.
const EARLIER = JSON.parse(readFileSync(new URL('updates-0b3c5777.json', import.meta.url), 'utf8'))

t.test('a whole text or pressure brings back no part that was erased', async (t) => {
  const isErased = (each) => each.valueString === 'cyst.' || each.valueQuantity?.value === 80
  const closed = EARLIER.resources.filter(isErased).flatMap(keysOf)
  const chart = await chartAfter(
    [],
    EARLIER.resources.filter((each) => !isErased(each)),
  )
  Object.assign(chart, { hasClosed: (_type, key) => closed.includes(key) })
  await chart.send(
    report(7, 'C', ...prose('C', 'A', 'cyst.')),
    report(8, 'F', ...pressure('F', '190', '80')),
  )
  t.same(chartLines(chart, 'Observation'), ['190 final', '6 final', 'No final ?'])
})

t.test('records that were stored without their owner keep it', async (t) => {
  const chart = await chartAfter(
    [
      pharmacy(5, 'OK IP', 5),
      pharmacy(6, 'RL'),
      radiology(5, al1('MI', 'Unknown'), al1('', '', 'EGG'), potassium('9')),
      update(5, al1('', '', 'EGG')),
      placer(5, 'CA'),
      report(1, 'P', ...prose('P', 'Pending', 'review.')),
    ],
    EARLIER.resources,
  )
  const types = ['MedicationRequest', 'AllergyIntolerance', 'Observation']
  t.same(linesOf(chart, types), {
    ...drug('on-hold 2 ?'),
    ...allergy('active severe Shock', 'entered-in-error'),
    ...results('190 final', '6 final', '80 final', 'No final', 'cyst. final'),
  })
  await chart.send(
    prescriber(7, 'RL'),
    update(7, al1('MI', 'Rash')),
    report(7, 'C', ...prose('C', 'Cyst.')),
    report(8, 'C', ...pressure('C', '120')),
  )
  t.same(linesOf(chart, types), {
    ...drug('active 2'),
    ...allergy('active mild Rash', 'entered-in-error'),
    ...results(
      '120/80 corrected',
      '6 final',
      '80 entered-in-error',
      'Cyst. corrected',
      'cyst. entered-in-error',
    ),
  })
  t.same(chartLines(chart, 'DiagnosticReport'), ['PANEL corrected 3'])
})

/** Each topic has its first messages, and the kinds of message that may follow. */
function generate(seed: number, random: SeededRandom): string[] {
  const pick = (list) => list[random.below(list.length)]
  const word = (words) => pick(words.split(','))
  const reaction = () => [word('SV,MO,MI,U'), word('Shock,Rash,Cough,Unknown')] as const
  const topics = [
    [
      [ORDERED],
      (hour) => prescriber(hour, word('XO,HD,RL,DC,CA,NW'), word('2,5,7')),
      (hour) =>
        pharmacy(hour, word('OK,NW,XO,XX,RL,SC IP,SC HD,OH,OE,OD,HR,OR,DR,UD,UR'), word('2,5,9')),
    ],
    [
      [placer(1, 'NW', word(',TQ1|1||Q6H')), MEASURED],
      (hour) => placer(hour, word('CA,DC,HD,RL,XO')),
      (hour) => filler(hour, word('OK,CR,UC,UD,UH,OC,SC IP,SC CM')),
      (hour) => pick([report(hour, 'X'), report(hour, 'C', potassium(word('3,4'), word('C,W')))]),
      (hour) => pick([radiology, update])(hour, potassium('6')),
    ],
    [
      [ALLERGIC],
      (hour) => from(word('REG,ED'), update(hour, al1(...reaction()))),
      (hour) => from(word('REG,EHR'), update(hour, iam(word('A,U,D,I'), ...reaction()))),
      (hour) => radiology(hour, al1(...reaction())),
    ],
    [
      [registration('A01', 1, { 3: 'W0' }, dg1('W'))],
      (hour) => registration(word('A02,A03,A08,A13'), hour, { 3: `W${hour}` }, dg1(word('W,F'))),
      (hour) =>
        from(
          word('RIS,HIM'),
          registration('A08', hour, { 3: 'W0' }, dg1(word('W,F'), word(',U,D'))),
        ),
    ],
  ]
  const [first, ...kinds] = topics[seed % topics.length]
  return [...first, ...Array.from({ length: 7 }, (_, step) => pick(kinds)(3 + step))]
}

t.test('generated messages give one chart in any order of their senders', async (t) => {
  const types =
    'MedicationRequest ServiceRequest DiagnosticReport Observation AllergyIntolerance Condition Encounter'
  for (let seed = 1; seed <= bySize({ usual: 24, full: 200 }); seed++) {
    const random = new SeededRandom(seed)
    const inputs = generate(seed, random)
    const charts = new Set<string>()
    for (const arrivals of deliveries(inputs, random))
      charts.add(JSON.stringify(linesOf(await chartAfter(arrivals), types.split(' '))))
    t.equal(charts.size, 1, `seed ${seed}`, { charts: [...charts], inputs })
  }
})

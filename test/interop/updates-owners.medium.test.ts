// Goal: the owner of a fact decides it, in whatever order the messages of different senders arrive.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { SeededRandom } from '../../interop/fhir/seeded-random.ts'
import { keysOf } from '../../interop/updates/keys.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { CROSSING_CASES, isMet, patientOf } from '../helpers/crossing-cases.ts'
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
  withPid,
} from '../helpers/departments.ts'
import { at, order, oru, result, sent } from '../helpers/feed-messages.ts'
import { segment } from '../helpers/hl7v2.ts'
import { MemoryChart } from '../helpers/memory-chart.ts'
import { bySize } from '../helpers/size.ts'

t.setTimeout(0)

type Story = [name: string, inputs: string[], chart: Record<string, string[]>]

const drug = (...MedicationRequest) => ({ MedicationRequest })
const allergy = (...AllergyIntolerance) => ({ AllergyIntolerance })
const results = (...Observation) => ({ Observation })
const visits = (...Encounter) => ({ Encounter })
const update = (hour, ...rest) => registration('A08', hour, {}, ...rest)
const named = (hour, name, value, status = 'F') =>
  report(hour, status, result(value, status, { 3: name }))
const issued = (hour, recorded, value, status) =>
  from('LAB', oru(hour, order(status, { 22: at(recorded) }), potassium(value, status)))
const DEAD = { 29: at(2), 30: 'Y' }
const ORDERED = prescriber(1, 'NW')
const ALLERGIC = update(1, al1('SV', 'Shock'))
const MEASURED = report(2, 'F', potassium('6'))
const ORGANISM = result('aureus', 'F', { 3: 'ORG', 4: '1' })
const CHILD = [order('F', { 3: 'F2', 4: 'MIC', 26: 'ORG^1', 29: '^F1' }), result('16')]
const text = (hour, status, words) => report(hour, status, ...prose(status, ...words.split('\n')))
const BIOPSY = 'Left breast:\nInvasive ductal carcinoma.'
const STAGED = `${BIOPSY}\nThe margin is negative. Sentinel node to follow.`
const SEQUEL = 'HER2 is negative. The diagnosis is unchanged.'

/** These hold also if an interface engine gives every message its own name. */
const BY_CONTENT: Story[] = [
  ...['OK', 'NW', 'SC IP', 'RE IP', 'XX IP', 'OR', 'OE'].map((control): Story => [
    `${control} restarts no drug`,
    [ORDERED, prescriber(2, 'DC'), pharmacy(3, control)],
    drug('stopped 5'),
  ]),
  ['a held drug', [ORDERED, prescriber(2, 'HD'), pharmacy(3, 'OK IP')], drug('on-hold 5')],
  [
    'a late confirmation',
    [ORDERED, prescriber(2, 'HD'), prescriber(3, 'RL'), pharmacy(4, 'HR')],
    drug('active 5'),
  ],
  [
    'a refused release',
    [ORDERED, prescriber(2, 'HD'), prescriber(3, 'RL'), pharmacy(4, 'UR')],
    drug('on-hold 5'),
  ],
  ['a refused stop', [ORDERED, prescriber(2, 'DC'), pharmacy(3, 'UD IP')], drug('stopped 5 ?')],
  [
    'the pharmacy lifts its own hold',
    [ORDERED, pharmacy(2, 'OH'), pharmacy(3, 'OE')],
    drug('active 5'),
  ],
  ['but not its stop', [ORDERED, pharmacy(2, 'OD'), pharmacy(3, 'SC IP')], drug('stopped 5')],
  ['the prescriber restarts', [ORDERED, pharmacy(2, 'OD'), prescriber(3, 'NW')], drug('active 5')],
  ['a stale dose', [ORDERED, prescriber(2, 'XO', 2), pharmacy(3, 'NW')], drug('active 2')],
  ['a disputed dose', [ORDERED, pharmacy(3, 'XX', 10)], drug('active 5 ?')],
  [
    'a pharmacy alone',
    [pharmacy(1, 'NW'), pharmacy(2, 'HD'), pharmacy(3, 'RL'), pharmacy(4, 'XX', 2)],
    drug('active 2'),
  ],
  ...[
    ['CR', 'revoked'],
    ['OC', 'revoked'],
    ['UC', 'completed'],
  ].map(([answer, status]): Story => [
    `a cancellation, and ${answer}`,
    [placer(1, 'NW'), MEASURED, placer(3, 'CA'), filler(4, answer)],
    { ...results('6 final'), ServiceRequest: [`PANEL ${status}`] },
  ]),
  [
    'a refused hold',
    [placer(1, 'NW'), placer(2, 'HD'), filler(3, 'UH')],
    { ServiceRequest: ['PANEL active'] },
  ],
  [
    'a report calls off the rest of an order',
    [MEASURED, from('LAB', oru(3, 'ORC|CR|P1', order('X', { 3: '', 7: '' })))],
    results('6 final'),
  ],
  [
    'a stale quote',
    [MEASURED, report(3, 'C', potassium('4', 'C')), radiology(4, potassium('6'))],
    results('4 corrected'),
  ],
  [
    'a quote of a withdrawn result',
    [MEASURED, report(3, 'X'), update(4, potassium('6'))],
    results('6 cancelled'),
  ],
  [
    'an undated weight',
    ['70', '70', '70.0', '72'].map((value, hour) =>
      update(hour, result(value, 'F', { 3: '29463-7^^LN' })),
    ),
    results('70 final', '72 final'),
  ],
  [
    'a copy adds a reaction',
    [ALLERGIC, radiology(2, al1('MI', 'Rash'))],
    allergy('active severe Rash+Shock'),
  ],
  [
    'the owner corrects a reaction',
    [ALLERGIC, update(2, al1('MI', 'Rash')), radiology(3, al1('SV', 'SHOCK'))],
    allergy('active mild Rash'),
  ],
  [
    'a deleted allergy under another code',
    [ALLERGIC, update(2, iam('D')), radiology(3, al1('U', 'Unknown', '^PENICILLIN'))],
    allergy('entered-in-error severe Shock'),
  ],
  [
    'the owner lists it again',
    [ALLERGIC, update(2, iam('D')), update(3, al1('', ''))],
    allergy('active severe Shock'),
  ],
  [
    'catch-all results',
    [named(2, 'MISC^Copper', '1'), named(3, 'MISC^Zinc', '2'), named(4, 'MISC^Copper', '3', 'C')],
    results('2 final', '3 corrected'),
  ],
  [
    'an unknown catch-all',
    [named(2, 'Q7^Copper', '1'), named(3, 'Q7^Zinc', '2')],
    results('1 final ?', '2 final ?'),
  ],
  [
    'a shortened name',
    [named(2, 'Q7^Hemoglobin', '1'), named(3, 'Q7^Hgb', '2', 'C')],
    results('2 corrected'),
  ],
  [
    'catch-all diagnoses',
    ['Gout', 'Asthma', 'Gout'].map((name, hour) => update(hour, dg1('', '', `R69^${name}^I10`))),
    { Condition: ['R69', 'R69'] },
  ],
  [
    'catch-all drugs',
    [
      prescriber(1, 'NW', 1, 'NF^Arnica'),
      prescriber(2, 'NW', 2, 'NF^Ginkgo'),
      prescriber(3, 'DC', 2, 'NF^Ginkgo'),
    ],
    drug('active 1', 'stopped 2'),
  ],
  [
    'catch-all orders',
    ['Copper', 'Zinc'].map((name, hour) => placer(hour, 'NW').replace('PANEL', `MISC^${name}`)),
    { ServiceRequest: ['MISC active', 'MISC active'] },
  ],
  [
    'a cancelled culture',
    [report(2, 'F', ORGANISM, ...CHILD), report(3, 'X')],
    { DiagnosticReport: ['MIC cancelled 1', 'PANEL cancelled 1'] },
  ],
  [
    'its late child',
    [report(2, 'F', ORGANISM), report(4, 'X'), from('LAB', oru(3, ...CHILD))],
    results('16 cancelled', 'aureus cancelled'),
  ],
  [
    'addenda, and a late text',
    [
      report(3, 'C', ...prose('C', 'Cyst.')),
      report(4, 'C', ...prose('B', 'One.')),
      report(5, 'C', ...prose('B', 'Two.')),
      report(2, 'F', ...prose('F', 'No', 'cyst.')),
    ],
    results('Cyst. corrected', 'One. amended', 'Two. amended'),
  ],
  [
    'a correction that is split in another way',
    [
      report(2, 'F', ...prose('F', 'No', 'cyst.')),
      report(3, 'C', result('Cyst.', 'C', { 2: 'FT', 3: 'REP' })),
    ],
    results('Cyst. corrected'),
  ],
  [
    'a text that repeats its addendum',
    [
      report(2, 'F', ...prose('F', 'Cyst.')),
      report(3, 'C', ...prose('B', 'One.')),
      report(4, 'C', ...prose('C', 'Mass. One.')),
    ],
    results('Mass. One. corrected', 'One. entered-in-error'),
  ],
  ...[SEQUEL, 'Ki-67 is 20%.', 'Left breast:\nHER2 is negative.'].flatMap((words) => {
    const inputs = [text(2, 'F', BIOPSY), text(3, 'C', words)]
    return [inputs, inputs.toReversed(), [...inputs, text(1, 'P', 'Pending.'), inputs[0]]].map(
      (arrivals): Story => [
        'a correction that may be an addition',
        arrivals,
        results(...[`${BIOPSY} final ?`, `${words} corrected ?`].sort()),
      ],
    )
  }),
  [
    'an addition that has only words of its report',
    [text(2, 'F', STAGED), text(3, 'C', 'Sentinel node\nis negative.')],
    results(`${STAGED} final ?`, 'Sentinel node\nis negative. corrected ?'),
  ],
  ...[
    [STAGED, 'Left breast:\nSentinel node is negative.'],
    [
      'Invasive carcinoma.\nMargin is negative. Sentinel node pending.',
      'Sentinel node\nis negative.',
    ],
  ].map(([signed, added], i) => [
    `an addition that reorders ${i === 0 ? 'words under the first line' : 'half of the words'}`,
    [text(2, 'F', signed), text(3, 'C', added)],
    results(`${signed} final ?`, `${added} corrected ?`),
  ]),
  [
    'a correction that only leaves words out',
    [text(2, 'F', STAGED), text(3, 'C', BIOPSY)],
    results(`${BIOPSY} corrected`),
  ],
  [
    'such an addition is withdrawn',
    [text(2, 'F', BIOPSY), text(3, 'C', SEQUEL), text(4, 'W', SEQUEL)],
    results(`${SEQUEL} entered-in-error ?`, `${BIOPSY} final ?`),
  ],
  ...['Left breast:\nCyst.', 'DIAGNOSIS: Cyst.', `${BIOPSY} ${SEQUEL}`].map((words): Story => [
    'a correction that restates its report',
    [text(2, 'F', BIOPSY), text(3, 'C', words)],
    results(`${words} corrected`),
  ]),
  ...['final', 'cancelled'].map((status): Story => [
    'the laboratory gives up the next specimen, or this one',
    [
      MEASURED,
      from(
        'LAB',
        sent('ORM^O01', 3, 'ORC|OC|P1', order('X', { 7: at(status === 'final' ? 9 : 1) })),
      ),
    ],
    results(`6 ${status}`),
  ]),
  [
    'a child report without OBR-26',
    [
      report(2, 'F', ORGANISM, CHILD[0].replace('ORG^1', ''), result('16', 'F', { 8: 'R' })),
      report(3, 'X'),
    ],
    { DiagnosticReport: ['MIC cancelled 1', 'PANEL cancelled 1'] },
  ],
  [
    'half a pressure',
    [report(2, 'F', ...pressure('F', '190', '80')), report(3, 'C', ...pressure('C', '120'))],
    results('120/80 corrected'),
  ],
  [
    'a discharge under the former number',
    [
      registration('A04', 1),
      registration('A06', 2, { 19: 'V2' }, 'MRG|||||V1'),
      from('ED', registration('A03', 3)),
    ],
    visits('finished ended', 'in-progress'),
  ],
  [
    'a change of class and back',
    [
      registration('A04', 1, { 3: 'ED' }),
      registration('A06', 2, { 19: 'V2' }, 'MRG|||||V1'),
      registration('A07', 3, {}, 'MRG|||||V2'),
    ],
    visits('finished ended', 'in-progress ED'),
  ],
  [
    'a late A50',
    [
      registration('A01', 1, { 3: 'W1' }),
      registration('A03', 3, { 19: 'V2' }),
      registration('A50', 2, { 19: 'V2' }, 'MRG|||||V1'),
    ],
    visits('entered-in-error W1', 'finished W1'),
  ],
  [
    'a class alone',
    ['A08', 'A01', 'A08', 'A03', 'A31', 'A01'].map((event, hour) =>
      registration(event, hour, { 19: '' }),
    ),
    visits('finished', 'in-progress'),
  ],
  [
    'a death that came with the discharge',
    [withPid(registration('A03', 2), DEAD), registration('A13', 3), withPid(radiology(4), DEAD)],
    { Patient: ['alive'] },
  ],
  [
    'a death at home',
    [registration('A03', 1), withPid(update(2), DEAD), registration('A13', 3)],
    { Patient: ['dead'] },
  ],
]

const BY_SENDER: Story[] = [
  [
    'a preliminary copy that looks newer',
    [issued(1, 1, '5', 'P'), from('EHR', issued(3, 3, '5', 'P')), issued(2, 2, '6', 'F')],
    results('6 final'),
  ],
  [
    'a copy of cancelled results',
    [MEASURED, report(3, 'X'), from('EHR', report(4, 'X', potassium('6', 'X')))],
    { DiagnosticReport: ['PANEL cancelled 1'], ...results('6 cancelled') },
  ],
  [
    "a department's own A08",
    [
      withPid(registration('A01', 1), { 11: 'Longwood' }),
      from('RIS', withPid(update(2), { 11: 'Long' })),
    ],
    { Patient: ['alive Longwood'] },
  ],
  [
    'a forwarded cancellation',
    [MEASURED, report(3, 'X'), from('EHR', report(4, 'X'))],
    results('6 cancelled'),
  ],
  [
    'a copy with the time of issue',
    [issued(2, 2, '6', 'F'), from('EHR', issued(3, 2, '6', 'F')), issued(4, 4, '4', 'C')],
    results('4 corrected'),
  ],
  [
    'a reaction that the owner has adopted',
    [
      update(1, al1('MI', 'Rash')),
      from('ED', update(2, al1('SV', 'Shock'))),
      update(3, al1('SV', 'Shock')),
      from('ED', update(4, al1('MI', 'Rash'))),
    ],
    allergy('active severe Shock'),
  ],
  [
    'the pharmacy asks as a prescriber would',
    [ORDERED, prescriber(2, 'XO', 2), prescriber(3, 'HD'), pharmacy(4, 'XO'), pharmacy(5, 'RL')],
    drug('on-hold 2'),
  ],
  [
    'a forwarded report',
    [MEASURED, report(3, 'X'), from('EHR', report(4, 'F', potassium('6')))],
    results('6 cancelled'),
  ],
  ['another sender cancels a report', [MEASURED, from('EHR', report(3, 'X'))], results('6 final')],
  [
    'a milder allergy in ADT',
    [ALLERGIC, from('ED', update(2, al1('MI', 'Rash')))],
    allergy('active severe Rash+Shock'),
  ],
  [
    'a deleted allergy in ADT',
    [ALLERGIC, from('EHR', update(2, iam('D'))), update(3, al1('', ''))],
    allergy('entered-in-error severe Shock'),
  ],
  ...[
    [dg1('F'), 'confirmed'],
    [dg1('', 'D'), 'entered-in-error'],
  ].map(([change, status]): Story => [
    `a diagnosis stays ${status}`,
    [update(1, dg1('W')), from('HIM', update(2, change)), update(3, dg1('W'))],
    { Condition: [`J18 ${status}`] },
  ]),
  [
    'a stale bed',
    [
      registration('A01', 1, { 3: 'W1' }),
      registration('A02', 2, { 3: 'W2' }),
      from('RIS', registration('A08', 3, { 3: 'W1' })),
    ],
    visits('in-progress W2'),
  ],
  [
    'a stale address',
    [
      withPid(update(1), { 11: 'Old' }),
      withPid(update(2), { 11: 'New' }),
      from('RIS', withPid(update(3), { 11: 'Old' })),
    ],
    { Patient: ['alive New'] },
  ],
]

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
  // A move between patients needs their accounts, so only feed-cases.long.test.ts has it.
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

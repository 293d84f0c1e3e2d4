// Messages of different senders that cross, each set with the chart that it must give.
import {
  al1,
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
  withPid,
} from '../helpers/inputs/departments.ts'
import { at, order, oru, result, sent } from '../helpers/inputs/feed-messages.ts'

type Story = [name: string, inputs: string[], chart: Record<string, string[]>]

export const drug = (...MedicationRequest) => ({ MedicationRequest })
export const allergy = (...AllergyIntolerance) => ({ AllergyIntolerance })
export const results = (...Observation) => ({ Observation })
const visits = (...Encounter) => ({ Encounter })
export const update = (hour, ...rest) => registration('A08', hour, {}, ...rest)
const named = (hour, name, value, status = 'F') =>
  report(hour, status, result(value, status, { 3: name }))
const issued = (hour, recorded, value, status) =>
  from('LAB', oru(hour, order(status, { 22: at(recorded) }), potassium(value, status)))
const DEAD = { 29: at(2), 30: 'Y' }
export const ORDERED = prescriber(1, 'NW')
export const ALLERGIC = update(1, al1('SV', 'Shock'))
export const MEASURED = report(2, 'F', potassium('6'))
const ORGANISM = result('aureus', 'F', { 3: 'ORG', 4: '1' })
const CHILD = [order('F', { 3: 'F2', 4: 'MIC', 26: 'ORG^1', 29: '^F1' }), result('16')]
const text = (hour, status, words) => report(hour, status, ...prose(status, ...words.split('\n')))
const BIOPSY = 'Left breast:\nInvasive ductal carcinoma.'
const STAGED = `${BIOPSY}\nThe margin is negative. Sentinel node to follow.`
const SEQUEL = 'HER2 is negative. The diagnosis is unchanged.'

/** These hold also if an interface engine gives every message its own name. */
export const BY_CONTENT: Story[] = [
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

export const BY_SENDER: Story[] = [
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

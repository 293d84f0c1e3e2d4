// Sequences of messages and documents, each with the chart that it must give in any order of
// arrival.
import {
  adt,
  at,
  mdm,
  order,
  oru,
  problem,
  result,
  sent,
  summary,
  vxu,
} from '../helpers/inputs/feed-messages.ts'
import { segment } from '../helpers/inputs/hl7v2.ts'
import {
  iam,
  issued,
  lab,
  organisms,
  PULSE,
  report,
  withEvn,
} from '../helpers/inputs/update-messages.ts'

export type Story = [name: string, inputs: string[], chart: Record<string, string[]>]

export const IN_ANY_ORDER: Story[] = [
  ...['', '74177'].map((code): Story => [
    `the sections of "${code}"`,
    [
      report(2, 'F', ['cyst', { 3: `${code}&GDT` }], ['benign', { 3: `${code}&IMP` }]),
      report(3, 'C', ['phoned', { 3: `${code}&ADT` }]),
      report(4, 'C', ['unclear', { 3: `${code}&IMP` }]),
    ],
    { Observation: ['cyst final', 'phoned corrected', 'unclear corrected'] },
  ]),
  ...['', '&ADT'].map((code): Story => [
    `two texts under "${code}"`,
    [lab(2, 'one', 'F', { 3: code }), lab(3, 'two', 'C', { 3: code })],
    { Observation: ['one final ?', 'two corrected ?'] },
  ]),
  ...[() => ({}), (line) => ({ 2: 'TX', 4: line })].map((obx): Story => [
    'a line that the final report drops',
    [
      report(2, 'P', ['likely', obx('1')], ['lymphoma', obx('2')]),
      report(3, 'F', ['reactive', obx('1')]),
    ],
    {
      Observation: [...(obx('1')[2] ? [] : ['lymphoma entered-in-error']), 'reactive final'],
      DiagnosticReport: ['PANEL final 1'],
    },
  ]),
  [
    'a final culture ends what was interim, but no other finding',
    [
      report(2, 'P', ['sterile'], ['pending', { 3: 'NOTE' }], ['rods', { 3: 'GRAM' }]),
      report(3, 'F', ['coli', { 4: '1' }]),
    ],
    {
      Observation: [
        'coli final',
        'pending entered-in-error',
        'rods preliminary',
        'sterile entered-in-error',
      ],
    },
  ],
  [
    'a final organism leaves another',
    [lab(2, 'coli', 'P', { 4: '1' }), lab(3, 'mitis', 'F', { 4: '2' })],
    { Observation: ['coli preliminary', 'mitis final'] },
  ],
  [
    'a reopened culture, whose final result is sent again',
    [
      issued(2, 'sterile', 'F'),
      issued(3, 'yeast', 'P'),
      issued(4, 'candida', 'P'),
      lab(5, 'sterile', 'F', {}, { 22: at(2) }),
    ],
    {
      Observation: ['candida preliminary ?', 'sterile final ?'],
      DiagnosticReport: ['PANEL final 2'],
    },
  ],
  [
    'a correction without a value',
    [lab(2, '9', 'F'), lab(3, '', 'C')],
    { Observation: ['9 final ?', 'corrected ?'] },
  ],
  ...[
    ['F', '', 'completed'],
    ['P', '', 'active'],
    ['F', 'TQ1|1||Q6H', 'active'],
  ].map(([status, timing, state]): Story => [
    `an order with a report in ${status} ${timing}`,
    [sent('ORM^O01', 1, 'ORC|NW|P1|F1', timing, order('')), lab(2, '1', status)],
    { ServiceRequest: [`PANEL ${state}`] },
  ]),
  [
    'a series by OBR-7',
    [2, 3, 4].map((hour) => lab(hour, `${hour}`, 'F', {}, { 7: at(hour) })),
    { Observation: ['2 final', '3 final', '4 final'] },
  ],
  [
    'a series by OBX-14',
    [2, 3, 4].map((hour) => lab(hour, '7', 'F', { 14: at(hour) })),
    { DiagnosticReport: ['PANEL final 3'] },
  ],
  [
    'vital signs without any time',
    [2, 3].map((hour) => lab(hour, `${hour}`, 'F', { 3: PULSE }, { 7: '' })),
    { Observation: ['2 final', '3 final'] },
  ],
  [
    'OBX-14 as the time of reporting',
    ['P', 'F', 'C'].map((status, i) =>
      lab(2 + i, `${i}`, status, { 14: at(2 + i) }, { 22: at(2 + i) }),
    ),
    { Observation: ['2 corrected'] },
  ],
  ...[
    ['P', 'F', '5 preliminary ?', '9 final ?'],
    ['F', 'C', '5 final ?', '9 corrected ?'],
    ['F', 'W', '5 final ?', '9 entered-in-error ?'],
    ['F', 'P', '5 final', '9 preliminary'],
  ].map(([first, second, ...Observation]): Story => [
    `${first}, then ${second} with a later OBX-14`,
    [lab(3, '5', first, { 14: at(2) }), lab(7, '9', second, { 14: at(6) })],
    { Observation },
  ]),
  ...[
    ['5', 'F'],
    ['', 'U'],
  ].map(([value, status]): Story => [
    `${status} confirms a value under a later OBX-14`,
    [lab(3, '5', 'P', { 14: at(2) }), lab(7, value, status, { 14: at(6) })],
    { Observation: ['5 final'] },
  ]),
  [
    'a correction that is stamped as it is sent',
    [lab(2, '5', 'F', { 14: at(2) }), lab(6, '9', 'C', { 14: at(6) })],
    { Observation: ['9 corrected'] },
  ],
  [
    'the stages of a culture',
    ['none', 'rods', 'coli'].map((value, i) =>
      lab(5 + i, value, 'PPF'[i], { 14: at(2 + i) }, { 24: 'MB' }),
    ),
    { Observation: ['coli final'] },
  ],
  [
    'a reading after a final one without OBX-14',
    [lab(2, '5', 'F'), lab(7, '9', 'P', { 14: at(6) })],
    { Observation: ['5 final', '9 preliminary'] },
  ],
  [
    'a correction without times',
    [lab(2, '1', 'F', { 14: at(2) }), lab(3, '2', 'C', {}, { 7: '' })],
    { Observation: ['2 corrected'] },
  ],
  [
    'equal codes by set id',
    [organisms, lab(3, 'oralis', 'C', { 1: '2' })],
    { Observation: ['coli final', 'oralis corrected'], DiagnosticReport: ['PANEL corrected 2'] },
  ],
  ...[4, 21].map((field): Story => [
    `equal codes by OBX-${field}`,
    [
      oru(
        2,
        order('F'),
        result('1', 'F', { [field]: 'a' }),
        result('2', 'F', { 1: '2', [field]: 'b' }),
      ),
      lab(3, '3', 'C', { [field]: 'b' }),
    ],
    { Observation: ['1 final', '3 corrected'] },
  ]),
  [
    'a renumbered partial correction',
    [
      oru(2, order('F'), result('1', 'F', { 3: 'MG' }), result('2', 'F', { 1: '2' })),
      lab(3, '3', 'C'),
    ],
    { Observation: ['1 final', '3 corrected'] },
  ],
  [
    'pending, preliminary, then final without a value',
    [lab(2, '', 'I'), lab(3, '3', 'P', { 8: 'H' }), oru(4, order('F'), result('', 'U'))],
    { Observation: ['3 final H'] },
  ],
  [
    'status and OBR-22 before MSH-7',
    [lab(9, '1', 'P'), lab(8, '2', 'C', {}, { 22: at(3) }), lab(5, '3', 'C', {}, { 22: at(4) })],
    { Observation: ['3 corrected'] },
  ],
  ...['D', 'W', 'X'].map((code): Story => [
    `OBX-11 ${code}`,
    [lab(2, '1', 'F'), oru(3, order('C'), result('', code))],
    { Observation: [code === 'X' ? '1 cancelled' : '1 entered-in-error'] },
  ]),
  [
    'a new value keeps unit and range only',
    [`${lab(2, '9', 'P', { 6: 'mg', 7: '1-3', 8: 'H' })}\rNTE|1||Phoned`, lab(3, '2', 'F')],
    { Observation: ['2 mg final 1-3'] },
  ],
  [
    'another type of value',
    [lab(2, '9', 'F', { 7: '1-3', 8: 'H' }), lab(3, 'clotted', 'C')],
    { Observation: ['clotted corrected'] },
  ],
  [
    'a corrected flag, and a cleared range',
    [lab(2, '9', 'F', { 7: '1-3', 8: 'H' }), lab(3, '9', 'C', { 7: '""' })],
    { Observation: ['9 corrected'] },
  ],
  [
    'a cleared value',
    [lab(2, '9', 'F', { 8: 'H' }), lab(3, '""', 'C')],
    { Observation: ['corrected'] },
  ],
  [
    'placer first, filler later',
    [lab(2, '1', 'P', {}, { 2: 'P1', 3: '' }), lab(3, '2', 'F', {}, { 2: 'P1' })],
    { Observation: ['2 final'] },
  ],
  [
    'one placer, two fillers',
    ['F1', 'F2'].map((filler) => lab(2, '1', 'F', {}, { 2: 'P1', 3: filler })),
    { Observation: ['1 final', '1 final'] },
  ],
  [
    'a cancelled report',
    [lab(2, '1', 'F'), oru(3, order('X', { 7: '' }))],
    { Observation: ['1 cancelled'], DiagnosticReport: ['PANEL cancelled 1'] },
  ],
  [
    'a result after a cancellation',
    [lab(2, '1', 'F', { 3: 'MG' }), oru(3, order('X')), lab(4, '2', 'F')],
    { Observation: ['1 cancelled', '2 final'] },
  ],
  ...['CA', 'DC', 'OC'].map((control): Story => [
    `ORC-1 ${control}`,
    [
      sent('ORM^O01', 1, 'ORC|NW|P1|F1', order('')),
      lab(2, '1', 'P'),
      sent('ORM^O01', 3, `ORC|${control}|P1`),
    ],
    {
      ServiceRequest: ['PANEL revoked'],
      Observation: [control === 'OC' ? '1 cancelled' : '1 preliminary'],
    },
  ]),
  [
    'equal times',
    [lab(2, '1', 'F'), lab(2, '2', 'F')],
    { Observation: ['1 final ?', '2 final ?'] },
  ],
  [
    'labels, across a change of number',
    [
      oru(2, segment('ORC', { 28: 'R' }), order('F'), result('1')),
      lab(3, '2', 'C').replace('B-100', 'B-7'),
    ],
    { Observation: ['2 corrected R'] },
  ],
  [
    'a discharge stays',
    [
      adt('A01', 1, { 3: 'W1', 7: 'Ash', 8: 'Elm', 9: 'Fir' }),
      adt('A03', 2, { 45: at(2) }),
      adt('A08', 3, { 7: 'Oak', 9: '""', 44: at(1) }),
      adt('A02', 4, { 3: 'W2' }),
    ],
    { Encounter: ['finished W2 Elm+Oak ended'] },
  ],
  [
    'A13',
    [adt('A01', 1), adt('A03', 2, { 45: at(2) }), adt('A13', 3, { 45: at(2) })],
    { Encounter: ['in-progress'] },
  ],
  [
    'A11',
    [adt('A01', 1), adt('A11', 2), adt('A08', 3, { 44: at(1) })],
    { Encounter: ['cancelled'] },
  ],
  [
    'A12, whose EVN-6 is that of the transfer',
    [
      withEvn(adt('A02', 9, { 3: 'W2' }), { 2: at(3), 6: at(2) }),
      withEvn(adt('A12', 4, { 3: 'W1' }), { 2: at(4), 6: at(2) }),
    ],
    { Encounter: ['in-progress W1'] },
  ],
  [
    'a transfer that is recorded late',
    [2, 3].map((hour) =>
      withEvn(adt('A02', 9 - hour, { 3: `W${hour}` }), { 2: at(9 - hour), 6: at(hour) }),
    ),
    { Encounter: ['in-progress W3'] },
  ],
  [
    'A27 and A52 in a visit',
    ['A04', 'A14', 'A27', 'A21', 'A52'].map((event, hour) => adt(event, hour)),
    { Encounter: ['in-progress'] },
  ],
  ['A38', [adt('A05', 1), adt('A38', 2)], { Encounter: ['cancelled'] }],
  [
    'no known allergy',
    ['DA|NKDA', 'FA|NKFA', 'DA|SULFA', '|^No Known Allergies', 'DA|^NKDA but iodine'].map(
      (al1, hour) => adt('A08', hour, {}, `AL1|1|${al1}`),
    ),
    {
      AllergyIntolerance: [
        'NKDA but iodine active',
        'NKDA inactive',
        'NKFA active',
        'No Known Allergies inactive',
        'SULFA active',
      ],
    },
  ],
  [
    'one code for any free text',
    ['Egg', 'Kiwi'].map((text) => adt('A08', 1, {}, `AL1|1|FA|0^${text}`)),
    { AllergyIntolerance: ['0 active', '0 active'] },
  ],
  [
    'IAM updates',
    [
      iam(1, { 3: 'EGG', 4: 'MI', 5: 'Rash', 6: 'A' }),
      iam(2, { 3: 'EGG', 4: 'SV', 6: 'U', 17: 'I' }),
    ],
    { AllergyIntolerance: ['EGG inactive Rash severe'] },
  ],
  [
    'IAM deletes by id',
    [iam(1, { 3: 'EGG', 6: 'A' }), iam(2, { 6: 'D' })],
    { AllergyIntolerance: ['EGG entered-in-error'] },
  ],
  [
    'action codes',
    [
      adt(
        'A08',
        1,
        {},
        segment('DG1', { 3: 'J18', 6: 'W', 20: 'G1' }),
        segment('PR1', { 3: 'X1', 5: at(1) }),
      ),
      adt(
        'A08',
        2,
        {},
        segment('DG1', { 3: 'J15', 20: 'G1', 21: 'U' }),
        segment('PR1', { 3: 'X1', 20: 'D' }),
      ),
    ],
    { Condition: ['J15 provisional'], Procedure: ['X1 entered-in-error'] },
  ],
  [
    'a diagnosis that is deleted and added again',
    ['A', 'D', 'A'].map((action, hour) =>
      adt('A08', hour, {}, segment('DG1', { 3: 'J18', 21: action })),
    ),
    { Condition: ['J18'] },
  ],
  [
    'a document is signed and replaced',
    [
      mdm('T02', 1, { 17: 'PA' }, 'old'),
      mdm('T03', 2, { 17: 'AU' }),
      mdm('T10', 3, { 12: 'D2', 13: 'D1' }, 'new'),
    ],
    { DocumentReference: ['new current', 'old superseded final'] },
  ],
  [
    'a cancelled document',
    [mdm('T02', 1, {}, 'text'), mdm('T11', 2, {})],
    { DocumentReference: ['text entered-in-error'] },
  ],
  [
    'a cancelled document with an addendum',
    [mdm('T02', 1, {}, 'text'), mdm('T06', 2, {}, 'more'), mdm('T11', 3, {})],
    { DocumentReference: ['more entered-in-error', 'text entered-in-error'] },
  ],
  [
    'an addendum under the same number',
    [mdm('T02', 1, {}, 'text'), mdm('T06', 2, {}, 'more')],
    { DocumentReference: ['more current', 'text current'] },
  ],
  [
    'a dose is updated and deleted',
    [vxu(1, { 15: 'L1' }, result('1')), vxu(2, { 15: 'L2', 21: 'U' }), vxu(3, { 21: 'D' })],
    { Immunization: ['entered-in-error L2'], Observation: ['1 entered-in-error'] },
  ],
  [
    'two doses of one order',
    [vxu(1, {}), vxu(2, { 3: '20240301' })],
    { Immunization: ['completed', 'completed'] },
  ],
  [
    'a problem returns',
    [summary(1, problem('1')), summary(2, problem('1', '20240201')), summary(3, problem('1'))],
    { Condition: ['1 active'] },
  ],
  [
    'one entry id for all problems',
    [summary(1, problem('1'), problem('2')), summary(2, problem('2', '20240201'), problem('3'))],
    { Condition: ['1 active', '2 resolved ended', '3 active'] },
  ],
  [
    'an entry id with another code',
    [summary(1, problem('1')), summary(2, problem('2'))],
    { Condition: ['1 active ?', '2 active ?'] },
  ],
]

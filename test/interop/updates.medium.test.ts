// Goal: messages and documents give the right chart in any order of arrival, and resends change nothing.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { isStale } from '../../interop/updates/versions.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { corpusPath } from '../helpers/corpus.ts'
import {
  adt,
  at,
  lines,
  mdm,
  order,
  oru,
  problem,
  result,
  sent,
  summary,
  vxu,
} from '../helpers/inputs/feed-messages.ts'
import { PID, segment } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import {
  issued,
  lab,
  organisms,
  PULSE,
  report,
  withEvn,
} from '../helpers/inputs/update-messages.ts'
import { IN_ANY_ORDER, type Story } from './any-order-stories.ts'

const conversionOf = (text) => convertMessage(Buffer.from(text)).conversions[0]

const SNAPSHOTS: Story[] = [
  [
    'a reopened culture',
    [issued(2, 'sterile', 'F'), issued(3, 'yeast', 'P')],
    {
      Observation: ['sterile final ?', 'yeast preliminary ?'],
      DiagnosticReport: ['PANEL final 2'],
    },
  ],
  [
    'results',
    [
      oru(2, order('F'), result('1', 'F', { 3: 'MG' }), result('2', 'F', { 1: '2', 7: '1-3' })),
      lab(3, '3', 'C'),
    ],
    { Observation: ['1 entered-in-error', '3 corrected'], DiagnosticReport: ['PANEL corrected 1'] },
  ],
  [
    'a visit',
    [adt('A03', 2, { 3: 'W1', 45: at(2) }), adt('A08', 3, { 44: at(1) })],
    { Encounter: ['in-progress'] },
  ],
  [
    'lists',
    [
      adt('A08', 1, {}, 'AL1|1|FA|EGG', 'DG1|1||J18'),
      adt('A08', 2, {}, 'AL1|1|FA|KIWI', 'DG1|1||J15'),
      adt('A08', 3, {}, 'AL1|1||NKA'),
    ],
    {
      AllergyIntolerance: ['EGG inactive', 'KIWI active', 'NKA inactive'],
      Condition: ['J15', 'J18 entered-in-error'],
    },
  ],
]

const IN_ORDER: Story[] = [
  [
    'a reopened culture becomes final',
    [issued(2, 'sterile', 'F'), issued(3, 'yeast', 'P'), issued(4, 'candida', 'F')],
    { Observation: ['candida final', 'yeast entered-in-error ?'] },
  ],
  [
    'a correction with another OBR-7',
    [lab(2, '1', 'F'), lab(3, '2', 'C', {}, { 7: at(2) })],
    { Observation: ['1 final ?', '2 corrected ?'] },
  ],
  [
    'a correction that fits two',
    [organisms, lab(3, 'oralis', 'C', { 1: '' })],
    { Observation: ['coli final ?', 'mitis final ?', 'oralis corrected ?'] },
  ],
  [
    'a second organism alone',
    [lab(2, 'coli', 'F'), lab(3, 'mitis', 'F', { 1: '2' })],
    { Observation: ['coli final ?', 'mitis final ?'] },
  ],
  [
    'a correction ends a doubt',
    [lab(2, '1', 'F'), lab(2, '2', 'F'), lab(3, '3', 'C')],
    { Observation: ['2 entered-in-error ?', '3 corrected'] },
  ],
  [
    'a late reading before a corrected one',
    [
      lab(3, '2', 'F', { 14: at(3) }),
      lab(4, '3', 'C', { 14: at(3) }),
      lab(2, '1', 'F', { 14: at(2) }),
    ],
    { Observation: ['1 final', '3 corrected'] },
  ],
  [
    'a corrected day of a dose',
    [vxu(1, { 15: 'L1' }), vxu(2, { 3: '20240202', 21: 'U' })],
    { Immunization: ['completed L1'] },
  ],
]

let seed = 7
const below = (count: number) => (seed = (seed * 48_271) % 2_147_483_647) % count
function shuffled<T>(items: T[]): T[] {
  const left = [...items]
  return items.map(() => left.splice(below(left.length), 1)[0])
}

for (const [title, stories] of Object.entries({ IN_ANY_ORDER, SNAPSHOTS, IN_ORDER })) {
  t.test(title.toLowerCase().replaceAll('_', ' '), async (t) => {
    for (const [name, inputs, expected] of stories) {
      const others = Array.from({ length: 5 * inputs.length - 8 }, () =>
        shuffled([...inputs, ...inputs]),
      )
      const outcomes = new Set<string>()
      for (const arrivals of stories === IN_ORDER
        ? [inputs]
        : [inputs, inputs.toReversed(), ...others]) {
        const chart = new MemoryChart([{ snapshots: stories === SNAPSHOTS }])
        await chart.send(...arrivals)
        const found = Object.keys(expected).map((type) => lines(chart, type))
        const { resources } = await chart.send(arrivals.at(-1))
        outcomes.add(JSON.stringify([found, resources.map((each) => each.resourceType)]))
      }
      t.same([...outcomes], [JSON.stringify([Object.values(expected), []])], name)
    }
  })
}

t.test('merged records are valid FHIR', async (t) => {
  const validator = await loadValidator()
  for (const [name, inputs] of [...IN_ANY_ORDER, ...IN_ORDER]) {
    const chart = new MemoryChart()
    await chart.send(...inputs)
    const issues = [...chart.records.values()].flatMap(({ text }) =>
      validator.validate(JSON.parse(text)),
    )
    t.same(
      issues.filter(({ severity }) => severity === 'error'),
      [],
      name,
    )
  }
})

t.test('each field of a visit ends as its last writer left it', async (t) => {
  for (let round = 0; round < 20; round++) {
    const pick = (hour) => ['', '""', `x${hour}`][below(3)]
    const versions = Array.from({ length: 6 }, (_, hour) => ({ 3: pick(hour), 7: pick(hour) }))
    const inputs = versions.map((pv1, hour) => withEvn(adt('A02', below(24), pv1), { 2: at(hour) }))
    const chart = new MemoryChart()
    await chart.send(...shuffled([...inputs, ...inputs]))
    const last = [3, 7].map((field) => versions.findLast((each) => each[field])?.[field])
    t.same(lines(chart, 'Encounter'), [
      ['in-progress', ...last.filter((each) => each?.[0] === 'x')].join(' '),
    ])
  }
})

t.test('OUL gives each order its results and its specimen', async (t) => {
  const spm = 'SPM|1|S1'
  const orc = 'ORC|SC||F9'
  const obr = order('F', { 3: '' })
  const obx = [result('1'), 'TCD|CA', 'NTE|1||Diluted']
  const layouts = {
    R21: ['SAC|1', orc, obr, ...obx],
    R22: [spm, obr, orc, ...obx],
    R23: [spm, 'SAC|1', obr, orc, ...obx],
    R24: [obr, orc, spm, 'SAC|1', ...obx],
  }
  for (const [event, first] of Object.entries(layouts)) {
    const chart = new MemoryChart()
    const second = first.map((each) => each.replace('F9', 'F1').replace('S1', 'S2'))
    await chart.send(sent(`OUL^${event}`, 2, ...first, ...second), lab(3, '2', 'C'))
    t.same(lines(chart, 'Observation'), ['1 final Diluted', '2 corrected'], event)
    t.same(lines(chart, 'DiagnosticReport'), ['PANEL corrected 1', 'PANEL final 1'])
    t.same(
      chart.list('Observation').flatMap(({ specimen }) => specimen?.reference ?? []),
      chart.list('Specimen').map(({ id }) => `urn:uuid:${id}`),
    )
  }
})

t.test('"" clears the fields of an order, and an absent field stays', async (t) => {
  const ORC = { 4: 'G1', 12: '7^Ash' }
  const cases = {
    ServiceRequest: [
      { ORC, OBR: { 5: 'S', 6: at(4), 13: 'Fasting', 24: 'CH', 31: 'R53' } },
      'category note occurrenceDateTime priority reasonCode requester requisition',
    ],
    MedicationRequest: [
      {
        ORC,
        TQ1: { 3: 'BID', 9: 'S' },
        RXO: { 2: '5', 7: '^With food', 9: 'N', 11: '20', 13: '2', 20: 'R52' },
        NTE: { 3: 'Check' },
        RXR: { 1: 'PO' },
      },
      'dispenseRequest dosageInstruction groupIdentifier note priority reasonCode requester substitution',
    ],
  }
  const fixed = { ORC: { 1: 'XO', 2: 'P1' }, OBR: { 4: 'PANEL' }, RXO: { 1: 'DRUG' } }
  for (const [type, [segments, names]] of Object.entries(cases)) {
    const [full, absent, cleared] = [undefined, '', '""'].map((text, hour) => {
      const written = Object.entries(segments).map(([name, fields]) => {
        const values = Object.entries(fields).map(([field, value]) => [field, text ?? value])
        return segment(name, { ...Object.fromEntries(values), ...fixed[name] })
      })
      return sent('ORM^O01', hour, ...written)
    })
    const left = async (...inputs) => {
      const chart = new MemoryChart()
      await chart.send(...inputs)
      return names
        .split(' ')
        .filter((name) => name in chart.list(type)[0])
        .join(' ')
    }
    t.same(
      [await left(full, absent), await left(full, cleared), await left(cleared, full)],
      [names, '', ''],
      type,
    )
  }
})

t.test('a three-arc OID is a system, and continues what has only its local name', async (t) => {
  const chart = new MemoryChart()
  const under = (oid, ...version) =>
    lab(...version, {}, { 3: `F1^Lab^${oid}` }).replace(/B-100[^|]*/, `B-100^^^Main&${oid}`)
  await chart.send(under('', 2, '1', 'F'), under('2.25.81', 3, '2', 'C'))
  t.same(lines(chart, 'Observation'), ['2 corrected'])
  for (const [type, name] of Object.entries({ Patient: 'Main', DiagnosticReport: 'Lab' }))
    t.same(
      chart.list(type).flatMap(({ identifier }) => identifier.map(({ system }) => system).sort()),
      ['urn:oid:2.25.81', `urn:stele:hl7v2:authority:${name}`],
    )
})

t.test('a susceptibility cites its organism', async (t) => {
  const culture = [
    order('F'),
    ...['coli', 'mitis'].map((name, i) => result(name, 'F', { 3: 'ORG', 4: `${i + 1}` })),
  ]
  const mic = (subId = '') => result('4', 'F', { 3: 'CIP', 4: subId, 8: 'R' })
  const child = (more) => [order('F', { 4: 'MIC', 26: 'ORG&Organism^2', ...more }), mic()]
  for (const rest of [child({}), child({ 3: 'F2', 29: '^F1' }), [order('F'), mic('2.3')]]) {
    const together = oru(2, ...culture, ...rest.filter((each) => each !== culture[0]))
    for (const inputs of [[together], [oru(2, ...culture), oru(3, ...rest)]]) {
      const chart = new MemoryChart()
      t.same((await chart.send(...inputs, inputs.at(-1))).resources, [])
      const results = chart.list('Observation')
      const { id } = results.find((each) => each.valueString === 'mitis')
      t.same(
        results.flatMap((each) => each.derivedFrom ?? []),
        [{ reference: `urn:uuid:${id}`, display: 'mitis' }],
      )
      await chart.send(lab(4, 'oralis', 'C', { 3: 'ORG', 4: '2' }))
      const [{ status, derivedFrom }] = chart.list('Observation').filter((each) => each.derivedFrom)
      t.equal(status, 'entered-in-error', 'it does not pass to the corrected organism')
      t.notMatch(JSON.stringify(derivedFrom), /reference|oralis/)
    }
  }
})

t.test("an organism's name stays in its own account", async (t) => {
  const chart = new MemoryChart()
  await chart.send(lab(2, 'coli', 'F', { 3: 'ORG', 4: '1' }))
  const [organism] = chart.list('Observation')
  chart.store([{ ...organism, subject: { reference: 'Patient/merged' } }])
  await chart.send(lab(3, '4', 'F', {}, { 4: 'MIC', 26: 'ORG^1' }))
  t.same(chart.list('Observation').at(-1).derivedFrom, [{ reference: `urn:uuid:${organism.id}` }])
})

t.test('a report cites its order, whichever comes first', async (t) => {
  const inputs = [sent('ORM^O01', 1, 'ORC|NW|P1|F1', order('')), lab(2, '1', 'F')]
  for (const arrivals of [inputs, inputs.toReversed()]) {
    const chart = new MemoryChart()
    await chart.send(...arrivals)
    t.same(chart.list('DiagnosticReport')[0].basedOn, [
      { reference: `urn:uuid:${chart.list('ServiceRequest')[0].id}` },
    ])
  }
})

t.test('sections that release 0.2.0 stored without their names are continued', async (t) => {
  for (const code of ['', '74177']) {
    // That release read OBX-3 up to the `&`, and stored what it converted.
    const old = report(2, 'F', ['cyst', { 3: code }], ['benign', { 3: code }])
    const chart = new MemoryChart()
    chart.store(JSON.parse(String(conversionOf(old).bundle)).entry.map((each) => each.resource))
    await chart.send(
      report(3, 'C', ['phoned', { 3: `${code}&ADT` }]),
      report(4, 'C', ['cyst', { 3: `${code}&GDT` }], ['unclear', { 3: `${code}&IMP` }]),
    )
    t.same(lines(chart, 'Observation'), ['cyst corrected', 'phoned corrected', 'unclear corrected'])
  }
})

t.test('a move between patients is reported as not charted, and copies no visit', async (t) => {
  for (const [event, from, visits] of [
    ['A44', 'B-7', 0],
    ['A45', PID.split('|')[3], 0],
    ['A50', 'B-7', 0],
    ['A50', PID.split('|')[3], 1],
  ]) {
    const input = adt(event, 2, {}, `MRG|${from}||||V0`)
    const chart = new MemoryChart()
    await chart.send(input)
    t.same([conversionOf(input).isCharted, chart.list('Encounter').length], [visits > 0, visits])
  }
})

t.test('a severity in words is read, and an unknown one is reported', async (t) => {
  const input = adt('A08', 1, {}, 'AL1|1|Food|EGG|Severe', 'AL1|2||NUT|7^Mild', 'AL1|3||SOY|7')
  const chart = new MemoryChart()
  await chart.send(input)
  t.same(lines(chart, 'AllergyIntolerance'), ['EGG active severe', 'NUT active mild', 'SOY active'])
  t.match(conversionOf(input).warnings, [/AL1-4 is not a known code/])
})

t.test('an amount for each hour is a rate, and no dose', async (t) => {
  const chart = new MemoryChart()
  const rxa = (hour, more) => segment('RXA', { 3: at(hour), 5: 'INSULIN', 6: '4', ...more })
  await chart.send(
    sent('RAS^O17', 3, 'ORC|RE|P1', rxa(1, { 7: 'U', 12: 'H1' }), rxa(2, { 7: 'U/hr' })),
  )
  t.match(
    chart.list('MedicationAdministration').map(({ dosage }) => dosage),
    [
      {
        dose: undefined,
        rateRatio: { numerator: { value: 4 }, denominator: { value: 1, code: 'h' } },
      },
      { dose: undefined, rateQuantity: { value: 4, unit: 'U/hr' } },
    ],
  )
})

t.test('a decimal keeps its digits through a merge', async (t) => {
  const { resources } = await new MemoryChart().send(lab(2, '2.50', 'P'), lab(3, '', 'U'))
  t.match(JSON.stringify(resources), '"value":2.50')
})

t.test('a long stay under one order costs each message the same', async (t) => {
  const chart = new MemoryChart()
  const reading = (i, status = 'F') => result(`${i}`, status, { 3: PULSE, 14: `${1500 + i}0101` })
  for (let i = 0; i < 450; i += 50)
    await chart.send(oru(2, order('F'), ...Array.from({ length: 50 }, (_, j) => reading(i + j))))
  chart.reads = 0
  await chart.send(oru(3, order('F'), reading(450)), oru(4, order('F'), reading(3, 'C')))
  t.ok(chart.reads < 50, `${chart.reads} reads`)
  t.same(lines(chart, 'DiagnosticReport'), ['PANEL final 200', 'PANEL final 200', 'PANEL final 51'])
  await chart.send(oru(5, order('X')))
  const all = [...chart.list('Observation'), ...chart.list('DiagnosticReport')]
  t.same([all.length, ...new Set(all.map(({ status }) => status))], [454, 'cancelled'])
})

t.test('records of release 0.2.0 are continued', async (t) => {
  // Inputs, and what commit 4deff9f4 converted them to, without the original messages.
  const { resources } = JSON.parse(
    readFileSync(new URL('updates-0.2.0.json', import.meta.url), 'utf8'),
  )
  const later = [
    lab(3, 'oralis', 'C', { 1: '2' }),
    lab(3, '5', 'C', { 1: '4', 3: 'MG', 4: 'b' }),
    lab(9, '6', 'P', { 1: '3', 3: 'MG', 4: 'a' }),
    oru(3, order('X', { 3: 'F2' })),
    adt('A08', 3, { 3: 'W2', 44: at(1) }, 'AL1|1|FA|EGG|SV', segment('DG1', { 3: 'J18', 21: 'D' })),
    mdm('T11', 3, {}),
    vxu(3, { 21: 'D' }),
    summary(1, problem('1')),
  ]
  const expected = {
    Observation: ['1 final', '5 corrected', '8 cancelled', 'coli final', 'oralis corrected'],
    Encounter: ['finished W2 ended'],
    AllergyIntolerance: ['EGG active Rash severe'],
    Condition: ['1 resolved ended', 'J18 entered-in-error'],
    Immunization: ['entered-in-error L1'],
  }
  for (const number of ['the same', 'changed', 'lost']) {
    const chart = new MemoryChart()
    chart.store(resources.filter((each) => number !== 'lost' || each.resourceType !== 'Patient'))
    await chart.send(
      ...later.map((each) => (number === 'the same' ? each : each.replace('B-100', 'B-7'))),
    )
    t.same(
      Object.keys(expected).map((type) => lines(chart, type)),
      Object.values(expected),
      `the patient's number is ${number}`,
    )
    t.ok(lines(chart, 'DocumentReference').includes('text entered-in-error'))
  }
})

t.test('a FHIR write is stale by status, then by issued', async (t) => {
  const version = (status, day = 1) => ({
    resourceType: 'Observation',
    status,
    issued: `2024-03-0${day}T00:00:00Z`,
  })
  t.ok(isStale(version('preliminary', 2), version('final')))
  t.ok(isStale(version('final'), version('corrected', 2)))
  t.notOk(isStale(version('final'), version('final')))
  t.notOk(isStale(version('final'), version('preliminary', 2)))
  t.notOk(isStale(version('entered-in-error'), version('final', 2)))
})

const folder = corpusPath('hl7v2/simulated-hospital')
t.test('Simulated Hospital gives all its results', { skip: !folder && 'no corpus' }, async (t) => {
  const inputs = readdirSync(folder)
    .filter((name) => name.endsWith('.hl7'))
    .flatMap((name) => readFileSync(join(folder, name), 'utf8').split(/^(?=MSH\|)/m))
  const results = []
  for (const own of Map.groupBy(inputs, (text) => /^PID\|.*?\|(\d+)\^/m.exec(text)[1]).values()) {
    const chart = new MemoryChart([{ processingIds: ['T'] }])
    await chart.send(...own)
    results.push(...chart.list('Observation'))
  }
  t.equal(results.flatMap((each) => each.component ?? each).length, 2316)
  t.equal(results.filter(({ meta }) => meta.tag).length, 0)
})

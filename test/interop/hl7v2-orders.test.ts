// Goal: orders, prescriptions and doses become valid FHIR with the state and dosage that were sent.
import t from 'tap'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { convert, EDGE_CASES, message, segment } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'

const coded = (code) => ({ coding: [{ code }] })
const dosageOf = (...segments) =>
  convert(message('RDE^O11', 'ORC|NW|P1', ...segments)).one('MedicationRequest')
    .dosageInstruction[0]

t.test('each test is a request, and a prior result is neither order nor result', async (t) => {
  const { all } = convert(EDGE_CASES.orders)
  t.match(all('ServiceRequest'), [
    {
      status: /^active$/,
      priority: 'stat',
      code: coded('2823-3'),
      authoredOn: '2024-03-01T11:00:00+01:00',
      requester: { display: 'Ida Reyes' },
      occurrenceTiming: { repeat: { period: 6, periodUnit: 'h', count: 3 } },
      reasonCode: [coded('E87.5')],
      note: [{ text: 'No tourniquet' }],
    },
    { status: /^active$/, identifier: [{ value: 'P1' }], code: coded('2951-2') },
    { status: 'revoked', identifier: [{ value: 'F7' }] },
  ])
  t.same(all('Observation'), [])
})

t.test('the order control code decides, and then the order status', async (t) => {
  for (const [control, state, drug, test = drug] of [
    ['NW', '', 'active'],
    ['NW', 'HD', 'on-hold'],
    ['HD', 'IP', 'on-hold'],
    ['RL', 'HD', 'active'],
    ['SC', 'CM', 'completed'],
    ['DC', 'IP', 'stopped', 'revoked'],
    ['OC', '', 'cancelled', 'revoked'],
    ['XO', '', 'unknown'],
  ]) {
    const statusOf = (type, detail) =>
      convert(message('ORM^O01', `ORC|${control}|P1|||${state}`, detail)).one(type).status
    t.same(
      [statusOf('MedicationRequest', 'RXO|A'), statusOf('ServiceRequest', 'OBR|1|||B')],
      [drug, test],
      control,
    )
  }
})

t.test('a dose range as needed, a taper and a mixture', async (t) => {
  const [range, taper, mixture] = convert(EDGE_CASES.prescriptions).all('MedicationRequest')
  t.match(range, {
    medicationCodeableConcept: coded('161'),
    dosageInstruction: [
      {
        route: coded('PO'),
        asNeededCodeableConcept: { text: 'pain' },
        timing: { repeat: { period: 4, periodMax: 6, boundsDuration: { value: 3, code: 'd' } } },
        doseAndRate: [{ doseRange: { low: { value: 0.5, code: 'g' }, high: { value: 1 } } }],
      },
    ],
    dispenseRequest: { numberOfRepeatsAllowed: 0, quantity: { value: 20 } },
  })
  const step = (sequence, value, repeat) => ({
    sequence,
    timing: { repeat },
    doseAndRate: [{ doseQuantity: { value } }],
  })
  t.match(taper.dosageInstruction, [
    step(1, 40, { timeOfDay: ['08:00:00'] }),
    step(2, 10, { frequency: 2, when: ['PC'] }),
  ])
  t.equal(mixture.medicationCodeableConcept.text, 'Saline + Potassium chloride')
  t.same(mixture.contained[0].ingredient[1].strength.numerator, { value: 20, unit: 'meq' })
  t.same(mixture.dosageInstruction[0].doseAndRate, [{ rateQuantity: { value: 125, unit: 'mL/h' } }])
})

t.test('what is not understood in full stays text', async (t) => {
  for (const text of ['BID QOD', 'QD MWF', 'Q0H'])
    t.same(dosageOf(`RXE|^${text}|A|1`).timing, { code: { text } })
  t.same(dosageOf('RXE||A|1/2||tab'), { text: '1/2 tab' })
  t.equal(dosageOf('RXE|2^BID^D7^20240301|A|5||mg').text, 'quantity 2; for 7 d')
})

t.test('a numbered unit is shown by its name', async (t) => {
  t.same(dosageOf('RXE||A|5||17^mg').doseAndRate, [{ doseQuantity: { value: 5, unit: 'mg' } }])
})

t.test('a dose that was refused or left out does not read as given', async (t) => {
  const doses = convert(EDGE_CASES.doses).all('MedicationAdministration')
  t.same(
    doses.map(({ status, dosage, statusReason }) => [
      status,
      dosage?.text ?? dosage?.dose.value ?? statusReason[0].text,
    ]),
    [
      ['completed', 500],
      ['stopped', 500],
      ['not-done', 'Refused'],
      ['not-done', 'Asleep'],
      ['entered-in-error', 500],
      ['unknown', '1/2 mg'],
    ],
  )
  t.match(doses[0], { request: { identifier: { value: 'P2' } }, dosage: { route: coded('PO') } })
  t.equal(doses[1].effectivePeriod.end, '2024-03-01T02:30:00+01:00')
})

t.test('a conversion says if only the original was kept', async (t) => {
  const inputs = [
    EDGE_CASES.doses,
    message('ADT^A31'),
    message('SIU^S12'),
    message('ORM^O01', 'ORC|NW|P1', 'ODS|D||SOFT'),
  ]
  t.same(
    inputs.map((text) => convertMessage(Buffer.from(text)).conversions[0].isCharted),
    [true, true, false, false],
  )
})

t.test('the life of a prescription gives one record, in either order of arrival', async (t) => {
  const life = [
    ['ORM^O01', 'NW', '', 'RXO|A|1||g'],
    ['RDE^O11', 'XO', 'F1', 'RXE|^BID|A|2||g', 'RXR|IV', 'RXC|B|NS|100|mL'],
    ['RDE^O11', 'HD', 'F1', 'RXE|^^^^20240302|A'],
    ['RDE^O11', 'DC', 'F1'],
  ].map(([type, control, filler, ...rest], at) =>
    message(
      type,
      segment('ORC', { 1: control, 2: 'P1', 3: filler, 9: `202403010${at}00` }),
      ...rest,
    ),
  )
  for (const messages of [life, life.toReversed()]) {
    const chart = new MemoryChart()
    await chart.send(...messages)
    const [request, ...others] = chart.list('MedicationRequest')
    t.same(others, [])
    t.match(request, {
      status: 'stopped',
      contained: [{ id: 'mixture' }],
      dosageInstruction: [
        { timing: { repeat: { frequency: 2 } }, doseAndRate: [{ doseQuantity: { value: 2 } }] },
      ],
    })
  }
})

t.test('a new dose keeps route and timing, and a new drug does not', async (t) => {
  const changed = async (rxe) => {
    const chart = new MemoryChart()
    await chart.send(
      message('RDE^O11', 'ORC|NW|P1', 'RXE|^BID|A|1||g||^Take 1 g', 'RXR|PO'),
      message('RDE^O11', 'ORC|XO|P1', rxe),
    )
    const [{ doseAndRate, timing, route, text }] = chart
      .list('MedicationRequest')
      .at(-1).dosageInstruction
    return [doseAndRate[0].doseQuantity.value, timing?.code.text, route?.coding[0].code, text]
  }
  t.same(await changed('RXE||A|2||g'), [2, 'BID', 'PO', undefined])
  t.same(await changed('RXE||B|2||g'), [2, undefined, undefined, undefined])
})

t.test('the doses of an order stay apart, and a deletion finds its own', async (t) => {
  const dose = (time, action = '') =>
    message('RAS^O17', 'ORC|RE|P1', segment('RXA', { 3: time, 5: 'A', 6: '1', 21: action }))
  const chart = new MemoryChart()
  await chart.send(dose('202403010600'), dose('202403011000'), dose('202403010900+0000', 'D'))
  t.same(
    chart.list('MedicationAdministration').map(({ status }) => status),
    ['completed', 'entered-in-error'],
  )
})

t.test('a long ORC that thousands of tests share is refused', async (t) => {
  const orc = segment('ORC', { 1: 'NW', 7: '~'.repeat(9000) })
  t.throws(() => convert(message('ORM^O01', orc + '\rOBR|1'.repeat(2000))), {
    code: 'HL7_TOO_LARGE',
  })
})

t.test('all of it is valid', async (t) => {
  const validator = await loadValidator()
  for (const name of ['orders', 'prescriptions', 'doses']) {
    const issues = validator.validate(JSON.parse(convert(EDGE_CASES[name]).text))
    t.same(
      issues.filter(({ severity }) => severity === 'error'),
      [],
      name,
    )
  }
})

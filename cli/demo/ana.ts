/**
 * Ana's made-up history. City Hospital has doubled her levothyroxine, and St Brigid has since
 * renewed the old dose. Dates count back from the network's first start, and nothing current runs out.
 */
import { concept, type SampleChart, type Term, type Test } from './sample-chart.ts'

const HEIGHT_CM = 168
const HEMOGLOBIN: Test = ['718-7', 'Hemoglobin', 'g/dL', [12, 15.5]]
const TSH: Test = ['3016-3', 'Thyrotropin', 'm[IU]/L', [0.4, 4]]
const CREATININE: Test = ['2160-0', 'Creatinine', 'mg/dL', [0.6, 1.1]]
const LABORATORY: Term = ['11502-2', 'Laboratory report']
const LEVOTHYROXINE: Term = ['10582', 'Levothyroxine']
const RESISTANT: Term = ['30714006', 'Resistant']
const SUSCEPTIBLE: Term = ['131196009', 'Susceptible']
const CARDIOLOGIST = 'Dr Maeve Quinlan'
const LETTER = `Dear colleague,

I saw Ana Silva today for the yearly check of the dual-chamber pacemaker that she has for complete heart block. She has not fainted since it was fitted. Both leads work well, and the battery should last another eight years.

She feels tired, and her TSH is raised. I have renewed levothyroxine at the dose on our list, 50 micrograms a day. Please review it.

${CARDIOLOGIST}, Cardiology, St Brigid Hospital
`

const daily = (value: number, unit: string, frequency = 1): object => ({
  doseAndRate: [{ doseQuantity: { value, unit } }],
  timing: { repeat: { frequency, period: 1, periodUnit: 'd' } },
})
const asNeeded = (dosage: object): object => ({ ...dosage, asNeededBoolean: true })

function weigh(chart: SampleChart, kg: number): void {
  const bmi = kg / (HEIGHT_CM / 100) ** 2
  chart.measure(['8302-2', 'Body height', 'cm'], HEIGHT_CM)
  chart.measure(['29463-7', 'Body weight', 'kg'], kg)
  chart.measure(['39156-5', 'Body mass index', 'kg/m2'], Number(bmi.toFixed(1)))
}

export function anaAtCityHospital(chart: SampleChart): void {
  chart.visit(1150, 'Check-up')
  const asthma = chart.diagnose(['195967001', 'Asthma'])
  const thyroid = chart.diagnose(['40930008', 'Hypothyroidism'])
  chart.prescribe(LEVOTHYROXINE, daily(50, 'mcg'), thyroid, 'completed')
  chart.report(LABORATORY, chart.measure(HEMOGLOBIN, 13.6), chart.measure(TSH, 11.2))
  chart.vaccinate(['113', 'Td (adult)'])
  chart.vaccinate(['43', 'Hep B, adult'])

  chart.visit(520, 'Check-up')
  const knee = chart.diagnose(['239873007', 'Osteoarthritis of knee'])
  const depression = chart.diagnose(['370143000', 'Major depressive disorder'])
  weigh(chart, 69)
  chart.report(LABORATORY, chart.measure(HEMOGLOBIN, 13.1), chart.measure(TSH, 3.1))

  // examples/claims/ana.837 bills this visit, by its day and its id.
  chart.visitOn('2025-08-24', 'Outpatient visit', '8a262b2e-ec44-45c3-81e3-1a591a53d5ae')

  chart.visit(45, 'Check-up')
  weigh(chart, 72)
  chart.report(LABORATORY, chart.measure(HEMOGLOBIN, 12.8), chart.measure(TSH, 9.4))
  chart.measure(CREATININE, 0.8)
  chart.prescribe(LEVOTHYROXINE, daily(100, 'mcg'), thyroid)
  const inhaler: Term = ['745679', 'Albuterol 0.09 MG/ACTUAT Metered Dose Inhaler']
  chart.prescribe(inhaler, asNeeded(daily(2, 'puffs', 4)), asthma)
  const naproxen: Term = ['849574', 'Naproxen sodium 220 MG Oral Tablet']
  chart.prescribe(naproxen, asNeeded(daily(220, 'mg', 2)), knee)
  chart.prescribe(['312938', 'Sertraline 100 MG Oral Tablet'], daily(100, 'mg'), depression)
  // Ten months ago is always in the year of the last October.
  chart.vaccinate(['140', 'Influenza, seasonal'], `${chart.daysAgo(305).slice(0, 4)}-10-14`)
}

export function anaAtStBrigid(chart: SampleChart): void {
  chart.visit(1110, 'Day surgery')
  chart.diagnose(['27885002', 'Complete heart block'])
  const type = concept('snomed', ['14106009', 'Cardiac pacemaker'])
  chart.add('Device', { status: 'active', type, patient: chart.patient })

  chart.visit(900, 'Outpatient visit')
  chart.diagnose(['10509002', 'Acute bronchitis'], chart.daysAgo(880))
  const hiv = chart.diagnose(['86406008', 'Human immunodeficiency virus infection'])

  chart.visit(390, 'Urgent care')
  chart.diagnose(['44465007', 'Sprain of ankle'], chart.daysAgo(350))

  chart.visit(130, 'Outpatient visit')
  chart.prescribe(['1433868', 'Dolutegravir'], daily(50, 'mg'), hiv)
  chart.prescribe(['68244', 'Lamivudine'], daily(300, 'mg'), hiv)
  const cystitis = chart.diagnose(['68226007', 'Acute cystitis'], chart.daysAgo(123))
  chart.prescribe(['7454', 'Nitrofurantoin'], daily(100, 'mg', 2), cystitis, 'completed')
  const tested = (drug: Term, verdict: Term): object =>
    chart.observe(drug, { valueCodeableConcept: concept('snomed', verdict) })
  chart.observe(['630-4', 'Urine culture'], {
    valueCodeableConcept: concept('snomed', ['112283007', 'Escherichia coli']),
    hasMember: [
      tested(['18864-9', 'Ampicillin'], RESISTANT),
      tested(['18906-8', 'Ciprofloxacin'], SUSCEPTIBLE),
      tested(['18955-5', 'Nitrofurantoin'], SUSCEPTIBLE),
    ],
  })

  chart.visit(16, 'Pacemaker check')
  chart.measure(['8867-4', 'Heart rate', '/min'], 68)
  chart.report(LABORATORY, chart.measure(HEMOGLOBIN, 12.9), chart.measure(TSH, 5.6))
  chart.measure(['4548-4', 'Hemoglobin A1c', '%', [4, 5.6]], 5.1)
  chart.prescribe(LEVOTHYROXINE, daily(50, 'mcg'))
  chart.add('DocumentReference', {
    status: 'current',
    type: concept('loinc', ['11488-4', 'Consult note']),
    description: 'Cardiology letter',
    subject: chart.patient,
    date: `${chart.day}T12:00:00Z`,
    author: [{ display: CARDIOLOGIST }],
    content: [{ attachment: { contentType: 'text/plain', data: btoa(LETTER) } }],
  })
}

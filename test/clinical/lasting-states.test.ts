// Which diagnoses of visits stand with the problems, and which complications name an implant.
import * as fc from 'fast-check'
import t from 'tap'
import { bundleEntries, ipsOf, summarize } from '../../client/summary/index.ts'
import { falseClaims, vanished } from './diagnosis-truth.ts'

const options = { nowMs: Date.UTC(2026, 11, 15) }
const RECENT = '2026-11-01'
const SYSTEMS = {
  icd9: 'http://hl7.org/fhir/sid/icd-9-cm',
  icd10: 'http://hl7.org/fhir/sid/icd-10-cm',
  sct: 'http://snomed.info/sct',
}
const status = (code) => ({ coding: [{ code }] })
/** A concept from a name, or from `icd10:Z99.2` with an optional name after it. */
function concept(written) {
  const [, system, code, text] = /^(\w+):(\S+) ?(.*)/.exec(written) ?? []
  return system
    ? { coding: [{ system: SYSTEMS[system], code }], text: text || undefined }
    : { text: written }
}
const listed = (written, more?) => ({ resourceType: 'Condition', code: concept(written), ...more })
const at = (day, written, more?) =>
  listed(written, {
    category: [status('encounter-diagnosis')],
    encounter: { reference: `Encounter/${day}` },
    ...more,
  })

/** The records, with a visit for each day that they cite. */
function entriesOf(records, visitStatus = 'finished') {
  const days = new Set(records.flatMap(({ encounter }) => encounter?.reference.split('/')[1] ?? []))
  const visits = [...days].map((id) => ({
    resourceType: 'Encounter',
    id,
    status: visitStatus,
    period: { start: id },
  }))
  return [...records, ...visits].map((json, index) => ({
    json,
    source: 'North',
    record: `r${index}`,
  }))
}
const summaryOf = (...records) => summarize(entriesOf(records), options)
const texts = (lines) => lines.map(({ text }) => text)
const names = (lines) => lines.map(({ name }) => name)
const split = (list) => list.split(/;\s+/)

const LASTING =
  split(`icd10:Z99.2; icd9:V45.11; sct:105502003; On haemodialysis; icd10:Z94.0; icd9:V42.7;
  History of renal transplant; icd10:E11.22; icd9:250.01; sct:44054006; icd10:G40.909; icd9:345.90; Epilepsy;
  icd10:I50.22; icd9:428.0; icd10:I11.0; icd10:C34.11; icd9:162.9; Breast cancer; icd10:K74.60; icd9:571.2;
  icd10:B20; icd10:D66; icd10:Z79.01; Insuficiencia cardíaca`)
const EVENTS =
  split(`icd10:I63.9; icd9:434.91; sct:230690007; icd10:I21.4; icd9:410.71; icd10:I46.9;
  icd10:I26.99; icd10:S06.5X0A; icd9:431; icd10:A41.9; icd9:995.92; Septic shock`)
const MENTIONS =
  split(`Family history of diabetes; icd10:Z83.3; icd10:Z80.3 Family history of malignant neoplasm of breast;
  icd10:Z12.11 Encounter for screening for malignant neoplasm of colon; icd10:Z85.3; icd9:V10.3; History of stroke`)
const NO_PROBLEMS =
  split(`icd10:I25.2 Old myocardial infarction; Suspected pulmonary embolism; Rule out sepsis;
  icd10:I63.9 Possible stroke; Epilepsy?; icd10:O24.410 Gestational diabetes mellitus; Gestational diabetes;
  Prediabetes; Diabetes insipidus; Awaiting kidney transplant; Kidney donor; Mother has epilepsy;
  Hypertensive heart disease without heart failure; icd10:I11.9; icd10:S06.5X0S; Heat stroke; Sickle cell trait;
  Dysphagia as a late effect of cerebrovascular accident; Leukemia in remission; icd10:C91.11; HIV negative; Cough`)

t.test(
  'a lasting state or a recent event is a problem, and says where it comes from',
  async (t) => {
    for (const each of [...LASTING, ...EVENTS])
      t.match(
        texts(summaryOf(at(RECENT, each)).problems).join('|'),
        /^[^|]+; from visit diagnoses; at the visit of 1 Nov 2026$/,
        each,
      )
  },
)

t.test('what is only mentioned, doubted, denied or over is no problem', async (t) => {
  for (const each of [...MENTIONS, ...NO_PROBLEMS])
    t.strictSame(summaryOf(at(RECENT, each)).problems, [], each)
  for (const each of MENTIONS)
    t.strictSame(
      summarize(entriesOf([at('2026-12-14', each)], 'in-progress'), options).problems,
      [],
      each,
    )
  for (const each of EVENTS) t.strictSame(summaryOf(at('2026-05-01', each)).problems, [], each)
  for (const more of [
    ...['refuted', 'entered-in-error', 'provisional', 'differential'].map((code) => ({
      verificationStatus: status(code),
    })),
    { clinicalStatus: status('resolved') },
    { abatementDateTime: '2026-11-02' },
  ])
    t.strictSame(summaryOf(at(RECENT, 'Heart failure', more)).problems, [], JSON.stringify(more))
})

const laterVisits = ['2023-01-01', '2024-01-01', '2025-01-01'].map((day) => at(day, 'Cough'))
const transplant = {
  resourceType: 'Procedure',
  status: 'completed',
  code: concept('Kidney transplant'),
  performedDateTime: '2025-03-01',
}
const COURSES = [
  [
    /^Varices with bleeding[^|]*$/,
    at('2026-01-01', 'icd10:I85.11 Varices with bleeding'),
    at(RECENT, 'icd10:I85.10 Varices without bleeding'),
  ],
  [
    /^Leukemia;.*also Leukemia in remission at the visit of 1 Jan 2026$/,
    at('2026-01-01', 'Leukemia in remission'),
    at(RECENT, 'Leukemia'),
  ],
  [
    /^Sepsis; from visit diagnoses; coded at 2 visits, last on 1 Nov 2026$/,
    at('2020-01-01', 'Sepsis'),
    at(RECENT, 'Sepsis'),
  ],
  [
    /^Cirrhosis with ascites; [^|]* 1 Jan 2026; a related diagnosis at the visit of 1 Nov 2026$/,
    at('2026-01-01', 'Cirrhosis with ascites'),
    at(RECENT, 'Cirrhosis without ascites'),
  ],
  [
    /^(?=[^|]*Ulcer)(?=[^|]*Diverticula)[^|]*$/,
    at(RECENT, 'icd10:K28.4 Ulcer'),
    at(RECENT, 'icd10:K57.31 Diverticula'),
  ],
  [
    /^Heart failure; also Systolic heart failure at the visit[^|]*$/,
    listed('Heart failure'),
    at(RECENT, 'Systolic heart failure'),
  ],
  [
    /^Carrier/,
    at('2020-01-01', 'icd10:Z22.322 Carrier or suspected carrier of MRSA'),
    ...laterVisits,
  ],
  [/^Acquired/, at('2020-01-01', 'icd10:Z90.5 Acquired absence of kidney'), ...laterVisits],
  [
    /^Heart failure; from visit diagnoses; at the visit of 1 Jan 2025; also Acute CHF at the visit of 1 Nov 2026$/,
    at('2025-01-01', 'Heart failure'),
    at(RECENT, 'icd9:428.23 Acute CHF'),
  ],
  [
    /^Dialysis[^|]*\|Epilepsy[^|]*\|Gout$/,
    listed('Gout'),
    at(RECENT, 'Epilepsy'),
    at('2025-01-01', 'Dialysis'),
  ],
  [/^Epilepsy$/, listed('Epilepsy'), at(RECENT, 'icd10:G40.909 Seizure disorder')],
  [
    /^CKD stage 3;[^|]*CKD stage 4 at the visit[^|]*$/,
    listed('CKD stage 3'),
    at(RECENT, 'CKD stage 4'),
  ],
  [/^ESRD[^|]*$/, at('2025-01-01', 'CKD stage 4'), at(RECENT, 'ESRD')],
  [/^Kidney transplant; from an operation[^|]*$/, at('2024-01-01', 'Dialysis'), transplant],
  [/^Dialysis.*\|Kidney transplant/, at(RECENT, 'Dialysis'), transplant],
  [/^$/, { ...transplant, status: 'preparation' }],
  [/^$/, at('2020-01-01', 'Dialysis'), ...laterVisits],
  [/^Dialysis/, at('2020-01-01', 'Dialysis'), ...laterVisits.slice(1)],
  [/^Epilepsy/, at('2020-01-01', 'Epilepsy'), ...laterVisits],
  [/^$/, at('2020-01-01', 'icd10:C50.911')],
  [/^$/, at('2026-01-01', 'icd10:C50.911'), at(RECENT, 'icd10:Z85.3')],
  [/^Breast cancer/, at('2026-01-01', 'icd10:Z85.3'), at(RECENT, 'Breast cancer')],
  [
    /^$/,
    at('2025-01-01', 'Epilepsy'),
    listed('Seizure disorder', { verificationStatus: status('refuted'), recordedDate: RECENT }),
  ],
  [/^$/, at(RECENT, 'Stroke', { onsetDateTime: '2015-01-01' })],
  [
    /^(?=[^|]*brain)(?=[^|]*liver)[^|]*$/,
    at(RECENT, 'Metastasis to brain'),
    at(RECENT, 'Metastasis to liver'),
  ],
  [
    /^(?=[^|]*Type 1)(?=[^|]*Type 2)[^|]*$/,
    at('2025-01-01', 'Type 1 diabetes'),
    at(RECENT, 'Type 2 diabetes'),
  ],
]

t.test('a state has one line, which follows its course', async (t) => {
  for (const [expected, ...records] of COURSES)
    t.match(texts(summaryOf(...records).problems).join('|'), expected)
})

t.test(
  'no diagnosis is lost, and neither their order nor an IPS changes the problems',
  async (t) => {
    const diagnosis = fc
      .tuple(
        fc.constantFrom('2019-03-01', '2022-07-01', '2025-06-01', '2026-08-01', RECENT),
        fc.constantFrom(...LASTING, ...EVENTS, ...MENTIONS, 'Cough'),
      )
      .map(([day, written]) => at(day, written))
    const property = fc.property(fc.array(diagnosis, { maxLength: 12 }), (records) => {
      const entries = entriesOf(records)
      const summary = summarize(entries, options)
      const cited = new Set(
        Object.values(summary)
          .flat()
          .flatMap((line) => line.records.map(({ record }) => record)),
      )
      const bundle = JSON.parse(JSON.stringify(ipsOf(entries, options)))
      const problemsOf = (all) => texts(summarize(all, options).problems).join('|')
      const expected = problemsOf(entries)
      return (
        records.every((_, index) => cited.has(`r${index}`)) &&
        problemsOf(entries.toReversed()) === expected &&
        problemsOf(bundleEntries(bundle, 'IPS')) === expected
      )
    })
    await t.resolves(fc.assert(property, { seed: 94, numRuns: 60 }))
  },
)

t.test('a cancer or a grave event that no longer stands is a past illness', async (t) => {
  const cancer = 'icd10:C02.9 Tongue cancer'
  for (const [expected, ...records] of [
    [
      'Tongue cancer; at the visit of 1 Jan 2020; not known whether it has ended',
      at('2020-01-01', cancer),
    ],
    [
      'History of cancer; at the visit of 1 Nov 2026; also Tongue cancer at the visit of 1 Jan 2026',
      at('2026-01-01', cancer),
      at(RECENT, 'icd10:Z85.810 History of cancer'),
    ],
    ['Stroke; at the visit of 1 Jan 2020', at('2020-01-01', 'Stroke')],
    ['History of MRSA; at the visit of 1 Nov 2026', at(RECENT, 'icd9:V12.04 History of MRSA')],
  ]) {
    const { problems, pastIllnesses } = summaryOf(...records)
    t.strictSame([problems, texts(pastIllnesses)], [[], [expected]])
  }
})

t.test("a visit's allergy is none if it names nothing to avoid", async (t) => {
  const { allergies, visitDiagnoses } = summaryOf(
    at(RECENT, 'Allergy to penicillin'),
    at(RECENT, 'icd9:995.3 ALLERGY, UNSPECIFIED'),
  )
  t.strictSame(names(allergies), ['Allergy to penicillin'])
  t.strictSame(names(visitDiagnoses), ['ALLERGY, UNSPECIFIED'])
})

t.test('each count and date is that of its wording, and each wording is printed', async (t) => {
  const wordings =
    split(`icd9:250.01 Juvenile diabetes; icd9:250.00 Diabetes, type II or unspecified;
    icd10:E11.10 Type 2 diabetes with ketoacidosis; icd10:I50.22 Chronic systolic failure;
    icd10:I50.33 Acute diastolic failure; icd10:I13.0 Hypertensive heart and kidney disease;
    icd10:N18.3 CKD stage 3; icd10:N18.9 Kidney disease; icd10:K28.4 Bleeding ulcer; icd10:K92.2 GI bleed;
    icd10:C62.12 Cancer of left testis; icd10:C62.90 Testicular tumour; icd10:Z85.47 History of seminoma`)
  const diagnosis = fc.tuple(
    fc.constantFrom('2019-03-01', '2022-07-01', '2025-06-01', '2026-08-01', RECENT),
    fc.constantFrom(...wordings),
  )
  const property = fc.property(fc.array(diagnosis, { minLength: 4, maxLength: 14 }), (all) => {
    const summary = summaryOf(...all.map(([day, written]) => at(day, written)))
    const coded = all.map(([start, written]) => ({ start, wording: concept(written).text }))
    return falseClaims(summary, coded).length + vanished(summary, coded).length === 0
  })
  await t.resolves(fc.assert(property, { seed: 94, numRuns: 60 }))
})

t.test('a complication is no implant, but may name one', async (t) => {
  for (const [written, ...devices] of [
    [
      'icd10:T82.868A Thrombosis due to vascular prosthetic devices, implants and grafts, initial encounter',
    ],
    [
      'icd10:T85.79XA Infection and inflammatory reaction due to other internal prosthetic devices, implants and grafts',
    ],
    ['Complication of implant'],
    [
      'icd9:996.04 Mechanical complication of automatic implantable cardiac defibrillator',
      'Automatic implantable cardiac defibrillator',
    ],
    [
      'icd10:T84.020A Dislocation of internal right hip prosthesis, initial encounter',
      'Internal right hip prosthesis',
    ],
    [
      'icd10:T82.855A Stenosis of coronary artery stent, initial encounter',
      'Coronary artery stent',
    ],
    ['Prosthetic valve endocarditis', 'Prosthetic valve'],
    ['Infected pacemaker', 'Pacemaker'],
  ]) {
    const { implants, visitDiagnoses, problems } = summaryOf(at(RECENT, written))
    t.strictSame(names(implants), devices, written)
    t.ok(implants.every(({ remarks }) => remarks.includes('known from a complication')))
    t.strictSame(
      names([...problems, ...visitDiagnoses]),
      [concept(written).text],
      'it stays a diagnosis',
    )
  }
  for (const name of [
    'Pacemaker for heart failure',
    'Aortic valve replacement for stenosis',
    'Cochlear implant due to meningitis',
    'Presence of intraocular lens',
  ])
    t.strictSame(names(summaryOf(listed(name)).implants), [name])
  const inPlace = at('2025-01-01', 'Presence of cardiac pacemaker')
  t.strictSame(names(summaryOf(inPlace, at(RECENT, 'Infected pacemaker')).implants), [
    'Presence of cardiac pacemaker',
  ])
  const healed = summaryOf(
    inPlace,
    listed('Infected pacemaker', { clinicalStatus: status('resolved'), recordedDate: RECENT }),
  )
  t.strictSame(
    [healed.implants.length, healed.conflicts],
    [1, []],
    'its end is not that of the device',
  )
})

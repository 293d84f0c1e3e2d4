// The summary's allergies, problems and lists for an emergency.
import { readFileSync } from 'node:fs'
import t from 'tap'
import {
  bundleEntries,
  chartWords,
  ipsOf,
  setChartWords,
  summarize,
} from '../../client/summary/index.ts'

const options = { nowMs: Date.UTC(2026, 11, 15) }
const SNOMED = 'http://snomed.info/sct'
const RXNORM = 'http://www.nlm.nih.gov/research/umls/rxnorm'
const ICD_10 = 'http://hl7.org/fhir/sid/icd-10-cm'
const ICD_9 = 'http://hl7.org/fhir/sid/icd-9-cm'
const patient = { reference: 'Patient/p' }
const south = { source: 'South' }
const coded = (code, text?, system = SNOMED) => ({ text, coding: [{ system, code }] })
const record = (resourceType) => (code, more?) => ({
  resourceType,
  code: typeof code === 'string' ? { text: code } : code,
  ...more,
})
const [allergy, problem, flag, order] = [
  'AllergyIntolerance',
  'Condition',
  'Flag',
  'ServiceRequest',
].map(record)
const done = (name, performedDateTime, more?) =>
  record('Procedure')(name, { status: 'completed', performedDateTime, ...more })
const answer = (name, text, effectiveDateTime?) =>
  record('Observation')(name, {
    status: 'final',
    valueCodeableConcept: { text },
    effectiveDateTime,
  })
const device = (text, more?) => ({
  resourceType: 'Device',
  id: 'd',
  type: { text },
  patient,
  ...more,
})
const consent = (category, more?) => ({
  resourceType: 'Consent',
  status: 'active',
  category: [coded(category, undefined, 'urn:test')],
  ...more,
})
const ofVisit = {
  category: [coded('encounter-diagnosis')],
  encounter: { reference: 'Encounter/e' },
}
const visit = (status, start, more?) => ({
  resourceType: 'Encounter',
  id: 'e',
  status,
  period: { start },
  ...more,
})

/** The lines of each list that has any, except what is past. A conflict is given by its kind. */
function listsOf(entries) {
  const {
    patient: _patient,
    past: _past,
    results: _results,
    ...lists
  } = summarize(entries, options)
  const filled = Object.entries(lists).filter(([, lines]) => lines.length > 0)
  return Object.fromEntries(
    filled.map(([list, lines]) => [
      list,
      lines.map((line) => (list === 'conflicts' ? line.kind : line.text)).join(' | '),
    ]),
  )
}

function check(t, entries, expected) {
  const lists = listsOf(entries)
  t.matchOnly(lists, expected)
  const bundle = JSON.parse(JSON.stringify(ipsOf(entries, options)))
  t.strictSame(listsOf(bundleEntries(bundle, 'IPS')), lists, 'its IPS says the same')
}

/** Each row has the lists that are expected, and then the records. */
function cases(title, rows) {
  t.test(title, async (t) => {
    for (const [expected, ...list] of rows) {
      const entries = list.map(({ source = 'North', ...json }, at) => ({
        json,
        source,
        record: `r${at}`,
      }))
      check(t, entries, expected)
    }
  })
}

t.test('the real charts', async (t) => {
  for (const [name, expected] of Object.entries({
    'merged-allergies': { allergies: /^Feathers: Itchy eyes \| Latex: Hives$/ },
    'reaction-severity': { allergies: /^Cefalexin: Rash \(mild\), Anaphylaxis$/ },
    'allergy-as-problem': { allergies: /^Allergy to penicillin \| /, conflicts: 'denial' },
    'old-visit-diagnosis': {
      problems: /^Heart failure[^|]*$/,
      visitDiagnoses: 'visit of 3 Feb 2016',
    },
    'code-status': { codeStatus: 'Do Not Resuscitate' },
    implant: { implants: 'Implantable defibrillator' },
    alert: { alerts: 'Difficult airway' },
    culture: { cultures: /Klebsiella[^|]*Resistant/ },
  })) {
    const file = new URL(`../cases/real-charts/${name}.json`, import.meta.url)
    check(t, bundleEntries(JSON.parse(readFileSync(file, 'utf8')), name), expected)
  }
})

cases('only proof joins two records', [
  [
    { allergies: 'Birds | Latex' },
    allergy(coded('12345', 'Birds', RXNORM)),
    allergy(coded('12345', 'Latex', RXNORM)),
  ],
  [
    { allergies: 'Birds | Latex' },
    allergy(coded('111088007', 'Birds')),
    allergy(coded('111088007', 'Latex'), south),
  ],
  [{ allergies: 'Other | Other' }, allergy('Other'), allergy('Other')],
  [{ allergies: 'also recorded as' }, allergy('Peanuts'), problem('Allergy to peanut')],
  [
    { problems: 'also recorded as' },
    problem(coded('38341003', 'HTN')),
    problem(coded('38341003', 'Hypertension'), south),
  ],
  [
    { problems: ' | ' },
    problem(coded('73211009', 'Diabetes type 1')),
    problem(coded('73211009', 'Diabetes type 2'), south),
  ],
  [{ problems: /^Gout$/ }, problem(coded('90560007')), problem(coded('90560007', 'Gout'))],
])

const reaction = (code, description) => ({
  reaction: [{ manifestation: [coded(code)], description }],
})
cases('a reaction is named once', [
  [{ allergies: /^Egg: wheezing$/i }, allergy('Egg', reaction('56018004', 'wheezing'))],
  [{ allergies: 'Anaphylaxis, as a child' }, allergy('Egg', reaction('39579001', 'as a child'))],
])

cases('an allergy on the problem list is an allergy', [
  [{ allergies: 'Z88.0' }, problem(coded('Z88.0', undefined, ICD_10))],
  [{ allergies: 'V1507' }, problem(coded('V1507', undefined, ICD_9), ofVisit)],
  [{ allergies: 'Peanut allergy' }, problem('Peanut allergy'), allergy('NKDA')],
  [{ problems: 'V14.0' }, problem(coded('V14.0', undefined, ICD_10))],
  [{ problems: 'rhinitis' }, problem('Allergic rhinitis due to pollen')],
  [{ problems: 'Family' }, problem('Family history of penicillin allergy')],
  [
    { pastIllnesses: 'Anaphylaxis' },
    problem('Anaphylaxis due to cefazolin', { abatementDateTime: '2020' }),
  ],
])

cases('the diagnoses of visits stand apart, the gravest first', [
  [
    { visitDiagnoses: /^Acute pancreatitis; at the visit of 2020 \| Cough/ },
    visit('finished', '2020'),
    problem('Cough', ofVisit),
    problem('Acute pancreatitis', ofVisit),
  ],
  [
    { visitDiagnoses: 'Cough; dated 9 Mar 2020, for a visit' },
    problem('Cough', { ...ofVisit, recordedDate: '2020-03-09' }),
  ],
  [{ visitDiagnoses: 'at a visit' }, problem('Cough', ofVisit)],
  [{ visitDiagnoses: '2020' }, visit('in-progress', '2020'), problem('Cough', ofVisit)],
  [
    { visitDiagnoses: '2020' },
    visit('finished', '2020', { diagnosis: [{ condition: { reference: 'Condition/c' } }] }),
    problem('Cough', { id: 'c', category: ofVisit.category }),
  ],
  [{ problems: 'Cough' }, visit('in-progress', '2026-12-14'), problem('Cough', ofVisit)],
  [{ problems: 'Gout' }, problem('Gout', { ...ofVisit, clinicalStatus: coded('active') })],
  [{ problems: /^Gout$/ }, problem('Gout', ofVisit), problem('Gout')],
  [
    { visitDiagnoses: 'Ruled out' },
    problem('Stroke', ofVisit),
    problem('Stroke', { verificationStatus: coded('refuted') }),
  ],
  [
    { pastIllnesses: 'Remission' },
    problem('Breast cancer', { clinicalStatus: coded('remission') }),
  ],
  [{}, problem('Breast cancer', { verificationStatus: coded('refuted') })],
])

const active = { status: 'active' }
const dnr = consent('dnr', { dateTime: '2025' })
cases('no code status hides another', [
  [
    {
      codeStatus: /^Code status: Full code.*\| Do not resuscitate.*see conflicts/,
      conflicts: /^status$/,
    },
    dnr,
    answer('Code status', 'Full code', '2026'),
  ],
  [
    { codeStatus: 'see conflicts', conflicts: 'status', notes: 'Not in force' },
    dnr,
    order('DNR', { status: 'revoked', ...south }),
  ],
  [{ codeStatus: 'DNR: No', conflicts: 'status' }, dnr, answer('DNR', 'No')],
  [{ notes: 'Not in force' }, consent('dnr', { provision: { period: { end: '2020' } } })],
  [{ notes: 'Not in force' }, consent('dnr', { status: 'draft' })],
  [{ codeStatus: /^No CPR$/ }, order('CPR', { ...active, doNotPerform: true })],
  [{ codeStatus: /^DNR$/ }, order('DNR', { ...active, doNotPerform: true })],
  [
    { codeStatus: 'No Transfusion' },
    consent('acd', { provision: { type: 'deny', code: [{ text: 'Transfusion' }] } }),
  ],
  [
    { codeStatus: 'Refuses blood' },
    flag('Refuses blood', { category: [{ text: 'Advance directive' }] }),
  ],
  [
    { codeStatus: 'Do not resuscitate; at a visit whose date may be in the full chart' },
    problem(coded('Z66', undefined, ICD_10), ofVisit),
  ],
  [
    {},
    consent('59284-0', { scope: coded('patient-privacy') }),
    answer('Casts', 'DNR'),
    consent('dnr', { status: 'entered-in-error' }),
  ],
])

cases('an alert holds until it ends', [
  [{}, flag('Isolation', { status: 'inactive' }), flag('Falls', { period: { end: '2020' } })],
  [{ alerts: 'Malignant', problems: 'Malignant' }, problem('Malignant hyperthermia')],
])

const use = (status) => ({
  resourceType: 'DeviceUseStatement',
  status,
  subject: patient,
  device: { reference: 'Device/d' },
})
const explanted = {
  focalDevice: [{ action: coded('explanted'), manipulated: { reference: 'Device/d' } }],
}
cases('an implant stays until it is removed', [
  [{ implants: /^Cochlear implant$/ }, device('Cochlear implant'), use('active')],
  [{ implants: 'not known whether implanted' }, device('Azure XT')],
  [{}, device('Manual wheelchair'), use('active')],
  [{}, device('Wearable defibrillator'), device('Pacemaker', { status: 'inactive' })],
  [{}, device('Pacemaker'), use('completed')],
  [{ operations: 'Revision' }, device('Pacemaker'), done('Revision', '2020', explanted)],
  [
    { operations: 'Removal' },
    done('Insertion of IVC filter', '2019'),
    done('Removal of vena cava filter', '2020'),
  ],
  [
    { implants: 'coronary', operations: 'Removal' },
    done('Insertion of coronary stent', '2019'),
    done('Removal of ureteral stent', '2020'),
  ],
  [
    { implants: 'see conflicts', operations: 'Removal', conflicts: 'status' },
    device('Pacemaker'),
    done('Removal of pacemaker', '2020'),
  ],
  [{}, done('Insertion of pacemaker', '2019', { status: 'not-done' })],
])

const pregnant = problem('Pregnancy', { onsetDateTime: '2026-04-01' })
cases('a pregnancy runs out, or is ended', [
  [{ pregnancy: '1 Apr 2026' }, pregnant, done('Vaginal delivery', '2023')],
  [
    { pregnancy: 'Pregnancy', problems: 'Miscarriage', conflicts: 'status' },
    pregnant,
    problem('Miscarriage', { recordedDate: '2026-06-01' }),
  ],
  [
    { pregnancy: 'see conflicts', conflicts: 'status' },
    pregnant,
    answer('Pregnancy test', 'Negative', '2026-05-01'),
  ],
  [
    { notes: 'has ended', operations: 'Caesarean' },
    pregnant,
    done('Caesarean section', '2026-12-01'),
  ],
  [
    { notes: 'has ended' },
    answer('Pregnancy test', 'Positive', '2026-05-01'),
    done('Vaginal delivery', '2026-12-01'),
  ],
  [{}, problem('Pregnancy', { onsetDateTime: '2025-04-01' })],
  [{}, problem('38 weeks gestation of pregnancy', { recordedDate: '2026-08-01' })],
  [{}, answer('Pregnancy status', 'Not pregnant'), answer('Are you pregnant?', 'Unknown')],
])

const plan = (more) => ({ resourceType: 'CarePlan', status: 'active', created: '2026', ...more })
const noCpr = { code: { text: 'CPR' }, doNotPerform: true }
cases('a care plan gives only what it decides about resuscitation', [
  [{ codeStatus: /^DNACPR; dated 2026$/ }, plan({ description: 'Lives alone. DNACPR' })],
  [
    { codeStatus: /CPR/, conflicts: /status/ },
    plan({ activity: [{ detail: noCpr }] }),
    flag('Full code'),
  ],
  [{}, plan({ title: 'Discuss DNR', activity: [{ detail: { ...noCpr, status: 'cancelled' } }] })],
])

cases('the words of a problem say whether the patient has the thing', [
  [{ allergies: /Codeine/ }, problem('Codeine adverse reaction')],
  [{ implants: /PPM/, problems: /PPM/ }, problem('PPM in situ')],
  ...[
    'DNR discussion',
    'On waiting list for knee replacement',
    'Peritoneal implants',
    'Not allergic to penicillin',
    'Unable to get pregnant',
  ].map((name) => [{ problems: name }, problem(name)]),
])

const dose = (occurrenceDateTime, status = 'completed') => ({
  resourceType: 'Immunization',
  status,
  vaccineCode: { text: 'Td' },
  occurrenceDateTime,
})
cases('vaccinations and operations are those that took place', [
  [{ vaccinations: /^Td; 2020, 2010$/ }, dose('2010'), dose('2020'), dose('2025', 'not-done')],
  [
    { operations: /^Splenectomy; 2001$/ },
    done('Splenectomy', '2001'),
    done('Phlebotomy', '2002'),
    done('Chest X-ray', '2002'),
  ],
])

t.test('a word that a translation lacks is English', async (t) => {
  const { lists, results: _results, ...released } = chartWords
  const chart = [{ json: consent('acd'), source: 'North', record: '1' }]
  setChartWords({ ...released, lists: { ...lists, directive: 'Patientenverfügung' } })
  t.equal(listsOf(chart).codeStatus, 'Patientenverfügung')
  setChartWords(released)
  t.equal(listsOf(chart).codeStatus, 'Advance directive')
})

// Made-up FHIR bundles with the records that mislead a cohort query. A number gives the same bundle.
const DAY_MS = 86_400_000
const SNOMED = 'http://snomed.info/sct'
const ICD = 'http://hl7.org/fhir/sid/icd-10-cm'
const RXNORM = 'http://www.nlm.nih.gov/research/umls/rxnorm'
const LOINC = 'http://loinc.org'
const HL7 = 'http://terminology.hl7.org/CodeSystem'

const concept = (system, code) => ({ coding: [{ system, code }] })
const dayAt = (days) =>
  new Date(Date.parse('2008-01-01') + days * DAY_MS).toISOString().slice(0, 10)

export function generatedBundle(number, id = `generated-${number}`) {
  let state = Math.imul(number + 1, 0x9e3779b1)
  const below = (limit) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return Math.floor((state / 2 ** 32) * limit)
  }
  const oneOf = (...choices) => choices[below(choices.length)]
  const subject = { reference: `Patient/${id}` }
  const resources = []
  const add = (resourceType, fields) => {
    const own = `${id}-${resources.length}`
    const about = resourceType === 'AllergyIntolerance' ? { patient: subject } : { subject }
    resources.push({
      resourceType,
      id: own,
      ...(resourceType !== 'Medication' && about),
      ...fields,
    })
    return { reference: `${resourceType}/${own}` }
  }
  const diagnose = (code, day) => {
    const certainty = oneOf(...Array(7).fill('confirmed'), 'differential', 'refuted', 'provisional')
    add('Condition', {
      code,
      verificationStatus: concept(`${HL7}/condition-ver-status`, certainty),
      ...oneOf(
        { onsetDateTime: dayAt(day), recordedDate: dayAt(day + 40) },
        { onsetDateTime: `${dayAt(day)}T23:30:00-05:00` },
        { recordedDate: dayAt(day) },
      ),
    })
  }

  const onset = below(4000)
  for (let count = oneOf(0, 1, 1, 2, 2, 3), day = onset; count > 0; count--, day += below(400)) {
    const codes = [
      [SNOMED, '44054006'],
      [SNOMED, '313436004'],
      [ICD, 'E11.9'],
      [ICD, 'E1165'],
      [ICD, 'E10.9'],
    ]
    diagnose(concept(...oneOf(...codes)), day)
  }
  if (below(4) === 0) {
    const valueCodeableConcept = concept(SNOMED, '44054006')
    const family = { code: concept(LOINC, '54116-9'), valueCodeableConcept }
    add('Observation', { status: 'final', effectiveDateTime: dayAt(0), ...family })
  }
  for (let count = oneOf(0, 1, 1, 2); count > 0; count--) {
    const after = oneOf(-30, 0, 1, 30, 31, 3660, 3661, below(2500), below(2500), below(2500))
    diagnose(oneOf(concept(SNOMED, '230690007'), concept(ICD, 'I63.9')), onset + after)
  }

  if (below(5) === 0) add('AllergyIntolerance', { code: concept(RXNORM, '6809') })
  for (let count = oneOf(0, 1, 2, 2, 3); count > 0; count--) {
    const code = concept(RXNORM, oneOf('860975', '861007', '861004', '6809', '314076'))
    const drug =
      below(3) === 0
        ? { medicationReference: add('Medication', { code }) }
        : { medicationCodeableConcept: code }
    const start = dayAt(onset + below(300))
    const lasting = (end) => ({
      dosageInstruction: [{ timing: { repeat: { boundsPeriod: { start, end } } } }],
    })
    const state = oneOf(
      ...[{}, {}, {}, {}, {}, lasting('2030-01-01'), lasting('2024-01-01'), { doNotPerform: true }],
      ...[
        { intent: 'proposal' },
        { status: 'stopped' },
        { status: 'completed' },
        { status: 'on-hold' },
      ],
    )
    add('MedicationRequest', {
      status: 'active',
      intent: 'order',
      authoredOn: start,
      ...drug,
      ...state,
    })
  }

  for (let count = below(4), day = onset; count > 0; count--) {
    day += 1 + below(300)
    const percent = { value: (45 + below(120)) / 10, code: '%' }
    const ifcc = { value: 30 + below(90), code: 'mmol/mol' }
    const odd = [
      { value: 14, code: '%', comparator: '>' },
      { value: 9, code: 'g/dL' },
    ]
    add('Observation', {
      status: oneOf('final', 'final', 'final', 'amended', 'entered-in-error'),
      code: concept(LOINC, oneOf('4548-4', '4548-4', '59261-8')),
      effectiveDateTime: dayAt(day),
      valueQuantity: {
        system: 'http://unitsofmeasure.org',
        ...oneOf(percent, percent, ifcc, ifcc, ...odd),
      },
    })
  }

  const isTimed = below(2) === 0
  const visit = (code, status, from, to, hours = ['09', '15']) => {
    const at = (day, hour) => (isTimed ? `${dayAt(day)}T${hour}:00:00+01:00` : dayAt(day))
    const period = { start: at(from, hours[0]), ...(to !== undefined && { end: at(to, hours[1]) }) }
    add('Encounter', { status, class: { system: `${HL7}/v3-ActCode`, code }, period })
  }
  let day = below(5500)
  for (let count = oneOf(0, 1, 2, 2, 3, 3); count > 0; count--) {
    const nights = oneOf(0, 1, 3, 12, 35)
    const code = oneOf('IMP', 'IMP', 'IMP', 'IMP', 'ACUTE', 'AMB', 'EMER')
    if (below(15) === 0) visit(code, 'in-progress', day)
    else visit(code, below(10) === 0 ? 'cancelled' : 'finished', day, day + nights)
    // The record of a ward within the stay.
    if (nights > 2 && below(3) === 0) visit('IMP', 'finished', day + 1, day + nights - 1)
    day += nights + oneOf(nights > 0 ? 0 : 1, 1, 29, 30, 31, 200)
  }

  const patient = {
    resourceType: 'Patient',
    id,
    identifier: [{ system: 'urn:example:mrn', value: id }],
    gender: oneOf('female', 'male', 'female', 'male', 'unknown'),
    birthDate: dayAt(oneOf(-below(4000), ...Array(5).fill(-5000 - below(25_000)))),
    ...(below(6) === 0 && {
      deceasedDateTime: dayAt(oneOf(Math.max(day - 30, onset), onset + below(2500))),
    }),
  }
  const entry = [patient, ...resources].map((resource) => ({ resource }))
  return JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })
}

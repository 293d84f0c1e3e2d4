// Makes up patients who meet a definition, or just miss it, and writes their records as FHIR.
// The plan only makes hard cases likely. The SQL query alone says who is in the cohort.
import { DOMAINS } from './cohort-sql.ts'
import { conceptOf, VISITS } from './made-up-vocabulary.ts'

const SYSTEMS = {
  SNOMED: 'http://snomed.info/sct',
  LOINC: 'http://loinc.org',
  RxNorm: 'http://www.nlm.nih.gov/research/umls/rxnorm',
  NDC: 'http://hl7.org/fhir/sid/ndc',
  CPT4: 'http://www.ama-assn.org/go/cpt',
  HCPCS: 'urn:oid:2.16.840.1.113883.6.285',
  ICD10CM: 'http://hl7.org/fhir/sid/icd-10-cm',
  ICD10PCS: 'http://www.cms.gov/Medicare/Coding/ICD10',
  ICD9Proc: 'http://hl7.org/fhir/sid/icd-9-cm',
}
const CLASSES = { IP: 'IMP', OP: 'AMB', ER: 'EMER' }
const OTHER_ANSWER = { id: 2, vocabulary: 'SNOMED', code: '42425007' }
const OTHER_UNIT = { id: 3, code: 'Hz' }
const FEMALE = 8532
const MALE = 8507
const EPOCH_DAY = 2_440_588

const dayOf = (text) => Date.parse(text) / 864e5 + EPOCH_DAY
const dateOf = (day) => new Date((day - EPOCH_DAY) * 864e5).toISOString().slice(0, 10)
const isRecordable = ({ vocabulary }) => vocabulary in SYSTEMS || vocabulary === 'Visit'

class Plan {
  events = []
  /** The chance that a choice goes against the definition. */
  noise = 0

  constructor(world) {
    this.world = world
    this.age = this.pick([10, 30, 70])
    this.gender = this.pick([FEMALE, MALE])
  }

  pick(list) {
    return list[Math.floor(this.world.random() * list.length)]
  }

  slips() {
    return this.world.random() < this.noise
  }

  number({ Op, Value, Extent = Value }, step) {
    if (this.slips()) return this.pick([Value - step, Value, Extent + step])
    return { gt: Value + step, lt: Value - step }[Op] ?? this.pick([Value, Extent])
  }

  person({ Age, Gender }) {
    if (Age) this.age = Math.max(0, this.number(Age, 1))
    if (Gender?.length && !this.slips()) this.gender = Gender[0].CONCEPT_ID
  }

  code(fields, domain) {
    const [, set] = Object.entries(fields).find(([name]) => /CodesetId|SourceC/.test(name)) ?? []
    if (set === undefined) return domain === 'Visit' ? this.pick(VISITS) : { id: 0, domain }
    const near = this.world.near.get(set).filter((each) => each.domain === domain)
    const members = near.filter((each) => this.world.isMember(set, each.standard ?? each.id))
    return this.pick((this.slips() ? near : members).filter(isRecordable))
  }

  value({ ValueAsNumber, ValueAsConcept, Unit }) {
    const oneOf = (concepts, other) => (this.slips() ? other : (this.pick(concepts) ?? other))
    if (ValueAsConcept?.length)
      return { answer: oneOf(ValueAsConcept.map(conceptOf).filter(isRecordable), OTHER_ANSWER) }
    const units = (Unit ?? []).map(conceptOf).filter(({ vocabulary }) => vocabulary === 'UCUM')
    const number = ValueAsNumber ? this.number(ValueAsNumber, 0.5) : 1
    return { number, unit: oneOf(units, OTHER_UNIT) }
  }

  event(written, start, end) {
    const [[table, fields]] = Object.entries(written)
    const domain = DOMAINS[table]
    const code = this.code(fields, domain)
    if (code === undefined || (code.id === 0 && domain !== 'Death')) return undefined
    if (domain === 'Death' && this.events.some((each) => each.domain === domain)) return undefined
    const event = { domain, code, start }
    const lasts = ['Visit', 'Drug'].includes(domain) || (domain === 'Condition' && this.slips())
    if (lasts) event.end = Math.max(start, end ?? start + this.pick([0, 1, 5]))
    if (['Measurement', 'Observation'].includes(domain)) Object.assign(event, this.value(fields))
    this.events.push(event)
    this.person(fields)
    if (fields.CorrelatedCriteria) this.group(fields.CorrelatedCriteria, event)
    return event
  }

  /** A day at an edge of the window, within it, or just outside. */
  day({ Start, End, UseIndexEnd }, index) {
    const origin = UseIndexEnd ? (index.end ?? index.start + 1) : index.start
    const [from, to] = [Start, End].map(({ Days, Coeff }) => (Days ?? NaN) * Coeff)
    const first = Number.isNaN(from) ? (to || 0) - this.pick([2, 40]) : from
    const last = Number.isNaN(to) ? (from || 0) + this.pick([2, 40]) : to
    const inside = [first, last, Math.round((first + last) / 2)]
    return origin + this.pick(this.slips() ? [first - 1, last + 1] : inside)
  }

  correlated({ Criteria, StartWindow, EndWindow, Occurrence }, index, isMet) {
    const count = Occurrence.Count + (isMet ? 0 : Occurrence.Type === 2 ? -1 : 1)
    for (let made = 0; made < count; made++)
      this.event(Criteria, this.day(StartWindow, index), EndWindow && this.day(EndWindow, index))
  }

  group(written, index, isWanted = true) {
    const { Type, CriteriaList = [], DemographicCriteriaList = [], Groups = [] } = written
    const isMet = isWanted && !this.slips()
    const members = [...CriteriaList, ...Groups]
    const chosen = this.pick(members)
    const wants = (each) => {
      if (Type === 'ALL') return isMet || each !== chosen
      if (Type === 'AT_MOST') return !isMet && each === chosen
      return isMet && (each === chosen || Type === 'AT_LEAST')
    }
    for (const each of CriteriaList) this.correlated(each, index, wants(each))
    for (const each of Groups) this.group(each, index, wants(each))
    for (const each of DemographicCriteriaList) this.person(each)
  }
}

/** `world` has `random`, the vocabulary's `near`, and `isMember(set, concept)`. */
export function makePatient({ PrimaryCriteria, AdditionalCriteria, InclusionRules }, world) {
  const plan = new Plan(world)
  const rules = [AdditionalCriteria ?? [], InclusionRules.map((rule) => rule.expression)].flat()
  const first = dayOf(plan.pick(['2019-12-01', '2020-06-15', '2021-01-01']))
  // Some patients have a second candidate event, which may qualify where the first does not.
  for (const offset of plan.pick([[0], [0], [0, 20], [0, 400]])) {
    const shaky = plan.pick([PrimaryCriteria, ...rules])
    plan.noise = shaky === PrimaryCriteria ? 0.3 : 0
    const index = plan.event(plan.pick(PrimaryCriteria.CriteriaList), first + offset)
    for (const rule of index ? rules : []) {
      plan.noise = rule === shaky ? 0.35 : 0.01
      plan.group(rule, index)
    }
  }
  // A first and a last routine visit bound the time in which the patient is observed.
  const { PriorDays } = PrimaryCriteria.ObservationWindow
  const last = Math.max(first, ...plan.events.map(({ start, end }) => end ?? start)) + 30
  for (const start of [first - PriorDays + plan.pick([-500, -500, 0, 1]), last])
    plan.events.push({ domain: 'Visit', code: VISITS[1], start, end: start })
  const year = Number(dateOf(first).slice(0, 4)) - plan.age
  const birthDate = `${year}-${plan.age < 2 ? '01-01' : plan.pick(['01-01', '12-31'])}`
  return { year, birthDate, gender: plan.gender, events: plan.events }
}

const coded = ({ vocabulary, code }) => ({ coding: [{ system: SYSTEMS[vocabulary], code }] })

function resourceOf({ domain, code, start, end, number, unit, answer }) {
  const period = { start: dateOf(start), end: end && dateOf(end) }
  switch (domain) {
    case 'Condition':
      return {
        resourceType: 'Condition',
        code: coded(code),
        onsetDateTime: period.start,
        abatementDateTime: period.end,
      }
    case 'Drug':
      return {
        resourceType: 'MedicationStatement',
        status: 'completed',
        medicationCodeableConcept: coded(code),
        effectivePeriod: period,
      }
    case 'Procedure':
      return {
        resourceType: 'Procedure',
        status: 'completed',
        code: coded(code),
        performedDateTime: period.start,
      }
    case 'Visit':
      return {
        resourceType: 'Encounter',
        status: 'finished',
        class: {
          system: 'http://terminology.hl7.org/CodeSystem/v3-ActCode',
          code: CLASSES[code.code],
        },
        period,
      }
    default:
      return {
        resourceType: 'Observation',
        status: 'final',
        code: coded(code),
        effectiveDateTime: period.start,
        valueCodeableConcept: answer && coded(answer),
        valueQuantity: unit && {
          value: number,
          system: 'http://unitsofmeasure.org',
          code: unit.code,
        },
      }
  }
}

export function bundleOf({ birthDate, gender, events }) {
  const death = events.find(({ domain }) => domain === 'Death')
  const patient = {
    resourceType: 'Patient',
    id: 'p',
    birthDate,
    gender: gender === FEMALE ? 'female' : 'male',
    deceasedDateTime: death && dateOf(death.start),
  }
  const records = events
    .filter((each) => each !== death)
    .map((each, at) => ({ ...resourceOf(each), id: `r${at}`, subject: { reference: 'Patient/p' } }))
  const entry = [patient, ...records].map((resource) => ({ resource }))
  return JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })
}

// Episodes of the wards and the pharmacy. At each `yield`, other things happen to the patient.
import { codeOf, iso, segment, stamp } from './hl7.ts'
import { summaryOfDrug } from './truth.ts'

const ALLERGENS = ['1191^Aspirin', '5640^Ibuprofen', '2231^Cephalexin', '10180^Sulfamethoxazole']
const SEVERITIES = { MI: 'mild', SV: 'severe' }
export const DRUGS = [
  '4603^Furosemide^RXNORM',
  '6918^Metoprolol^RXNORM',
  '161^Acetaminophen^RXNORM',
]
const DIAGNOSES = ['J18.9^Pneumonia^I10', 'I50.9^Heart failure^I10', 'K35.8^Appendicitis^I10']

/** Begins the patient's next visit. The function lets an ADT event happen, and gives its message. */
export function visitOf(story, patient) {
  const visit = { number: story.id('VISIT'), start: story.tick(), status: 'in-progress' }
  const beds = [story.id('WARD')]
  patient.visit = visit
  const effects = {
    A01: () => Object.assign(visit, { status: 'in-progress', start: visit.start ?? story.tick() }),
    A02: () => beds.push(story.id('WARD')),
    A03: () => Object.assign(visit, { status: 'finished', end: story.tick() }),
    A04: () => Object.assign(visit, { kind: 'E' }),
    A05: () => Object.assign(visit, { status: 'planned', start: undefined }),
    A06: () => Object.assign(visit, { kind: 'I', number: story.id('VISIT') }),
    A11: () => Object.assign(visit, { status: 'withdrawn' }),
    A12: () => beds.pop(),
    A13: () => Object.assign(visit, { status: 'in-progress', end: undefined }),
    A38: () => Object.assign(visit, { status: 'withdrawn' }),
    A45: () => (patient = visit.movedTo),
  }
  return (event, ...segments) => {
    effects[event]?.()
    const { number, status, start, end } = visit
    const stay =
      status === 'withdrawn' ? [] : [beds.at(-1), start && iso(start), end ? iso(end) : 'open']
    patient.facts.set(visit, ['visit', number, status, ...stay].filter(Boolean).join(' '))
    const times = { 44: stamp(start), 45: event === 'A03' ? stamp(end) : '' }
    const pv1 = segment('PV1', {
      1: 1,
      2: visit.kind ?? 'I',
      3: beds.at(-1),
      19: `${number}^^^MAIN^VN`,
      ...times,
    })
    const named = (name) => segments.find((each) => each.startsWith(name))
    visit.dg1 = named('DG1') ?? visit.dg1
    story.publish(visit, { pv1, dg1: visit.dg1, pr1: named('PR1') })
    const mrg = named('MRG')
    return story.adt(patient, event, mrg, pv1, ...segments.filter((each) => each !== mrg))
  }
}

const stay = (...events) =>
  function* (story, patient) {
    const happen = visitOf(story, patient)
    for (const event of events) yield story.send(happen(event))
  }

/** Each action is IAM-6: add, update or delete. */
export const allergy = (...actions) =>
  function* (story, patient) {
    const id = story.id('ALG')
    const drug = ALLERGENS.find((each) => !story.allergens.has(each))
    story.allergens.add(drug)
    const code = drug ? `${drug}^RXNORM` : `${id}^Compound ${id}^L`
    patient.allergies.push(id)
    for (const action of actions) {
      const [severity, reaction] = action === 'A' ? ['MI', 'Rash'] : ['SV', 'Hives & wheezing']
      if (action === 'D') patient.facts.delete(id)
      else patient.facts.set(id, `allergy ${codeOf(code)} ${reaction} ${SEVERITIES[severity]}`)
      story.publish(id, action === 'D' ? undefined : { code, severity, reaction })
      const iam = segment('IAM', {
        1: 1,
        2: 'DA',
        3: code,
        4: severity,
        5: story.sender('REG').text(reaction),
        6: action,
        7: id,
      })
      yield story.send(story.adt(patient, 'A60', iam))
    }
  }

/** Each control is ORC-1: new, changed or discontinued, or `RE` for a dose that a nurse gave. */
const medicine = (...controls) =>
  function* (story, patient) {
    const id = story.id('RX')
    const drug = story.random.pick(DRUGS)
    let dose = 20
    let given = 0
    for (const control of controls) {
      const time = story.tick()
      const orc = segment('ORC', { 1: control, 2: `${id}^EHR`, 9: stamp(time) })
      const route = 'RXR|PO^Oral^HL70162'
      if (control === 'RE') {
        patient.facts.set(time, `dose ${codeOf(drug)} ${iso(time)} completed ${dose} mg`)
        const rxa = {
          1: 0,
          2: ++given,
          3: stamp(time),
          4: stamp(time),
          5: drug,
          6: dose,
          7: 'mg',
          20: 'CP',
        }
        yield story.send(story.from('MAR', patient, 'RAS^O17', orc, segment('RXA', rxa), route))
        continue
      }
      if (control === 'XO') dose *= 2
      const status = control === 'DC' ? 'stopped' : 'active'
      patient.facts.set(id, [
        `medicine ${id} ${codeOf(drug)} ${status} ${dose} mg`,
        summaryOfDrug(drug, status),
      ])
      const rxe = segment('RXE', { 2: drug, 3: dose, 5: 'mg' })
      yield story.send(story.from('PHARMACY', patient, 'RDE^O11', orc, rxe, route))
    }
  }

export const WARDS = {
  'transfer and discharge': stay('A01', 'A02', 'A03'),
  'cancelled admission': stay('A01', 'A11'),
  'cancelled transfer': stay('A01', 'A02', 'A12'),
  'cancelled discharge': stay('A01', 'A03', 'A13'),
  *'diagnosis after discharge'(story, patient) {
    const happen = visitOf(story, patient)
    const code = story.random.pick(DIAGNOSES)
    yield story.send(happen('A01', segment('DG1', { 1: 1, 3: code, 6: 'W' })))
    yield story.send(happen('A03'))
    story.send(happen('A08', segment('DG1', { 1: 1, 3: code, 6: 'F' })))
    patient.facts.set(happen, `diagnosis ${codeOf(code)} confirmed`)
  },
  *'late admission or transfer'(story, patient) {
    const happen = visitOf(story, patient)
    const messages = ['A01', 'A02', 'A03'].map((event) => happen(event))
    const late = messages.splice(story.random.below(2), 1)
    for (const message of [...messages, ...late]) yield story.send(message)
  },
  'updated allergy': allergy('A', 'U'),
  'deleted allergy': allergy('A', 'D'),
  'changed medicine': medicine('NW', 'RE', 'XO', 'RE'),
  'stopped medicine': medicine('NW', 'RE', 'DC'),
  *'new address, with a late update'(story, patient) {
    const late = story.adt(patient, 'A31')
    const { street, phone } = story.person()
    Object.assign(patient.mergedInto ?? patient, { street, phone })
    yield story.send(story.adt(patient, 'A31'))
    story.send(late)
  },
  *'wrong address, overtaken by its correction'(story, patient) {
    const wrong = story.adt({ ...(patient.mergedInto ?? patient), street: '1 Wrong Way' }, 'A31')
    yield story.send(story.adt(patient, 'A31'))
    story.send(wrong)
  },
  *'deleted phone'(story, patient) {
    Object.assign(patient.mergedInto ?? patient, { phone: null })
    yield story.send(story.adt(patient, 'A31'))
  },
  *resend(story) {
    yield story.send(story.messages.at(-1))
    story.send(story.random.pick(story.messages))
  },
}

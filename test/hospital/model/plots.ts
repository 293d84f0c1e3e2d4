// What happens to a patient's identity. `care.give` fills a share of the story with episodes, and
// leaves some of them unfinished until `care.finish` or the story's end.
import { cx, fullPid, segment, shortPid } from './hl7.ts'
import { Order } from './orders.ts'
import { monitor, Report } from './results.ts'
import { visitOf } from './wards.ts'

function reported(story, patient) {
  const report = new Report(story, patient)
  story.send(report.measure('F'))
  return report
}

/** The message as it is from a department that has other details of the patient. */
const misnamed = (message, details) => ({
  ...message,
  text: message.text.replace(/^PID.*/m, shortPid(details)),
})

function merge(story, from, into) {
  from.mergedInto = into
  const event = story.random.pick(['A40', 'A34'])
  return story.announce(story.adt(into, event, segment('MRG', { 1: cx(from.number) })))
}

/** `decision` is what the clerk finds out. Only MLLP holds a message. */
const sendDoubtful = (story, message, decision) =>
  story.send({ ...message, route: 'mllp', decision })

const unnamed = (story, sex) => ({
  name: `Trauma^${story.random.pick(['Echo', 'Lima'])}`,
  born: '1900-01-01',
  sex,
})
const STRANGER = { name: 'Yarborough^Quill', born: '1931-02-03', sex: 'M' }

export const PLOTS = {
  'intensive care'(story, care) {
    const patient = story.register()
    const happen = visitOf(story, patient)
    story.send(happen('A01'))
    for (const _ of monitor(story, patient, care.readings)) care.give(1 / care.readings, patient)
    story.send(happen('A03'))
  },
  'first allergy'(story, care) {
    const patient = story.register()
    const happen = visitOf(story, patient)
    const none = { code: '409137002^No known drug allergy^SCT' }
    const found = { code: '11124^Vancomycin^RXNORM', severity: 'MO', reaction: 'Flushing' }
    patient.allergies.push('allergy')
    for (const [event, allergy] of Object.entries({ A01: none, A08: found })) {
      const { code, severity, reaction } = allergy
      story.publish('allergy', allergy)
      story.send(
        happen(event, segment('AL1', { 1: 1, 2: 'DA', 3: code, 4: severity, 5: reaction })),
      )
    }
    patient.facts.set('allergy', 'allergy 11124 Flushing moderate')
    care.give(1, patient)
  },
  'death, then a short PID'(story, care) {
    const patient = story.register({ ...story.person(), regional: story.id('REGION') })
    care.give(1, patient)
    care.finish()
    const happen = visitOf(story, patient)
    story.send(happen('A01'))
    const report = new Report(story, patient)
    patient.died = story.tick()
    story.send(happen('A03'))
    story.send(misnamed(report.measure('F'), { ...patient, number: patient.regional }))
  },
  twins(story, care) {
    const first = { ...story.person(), shared: `${story.id('POLICY')}^^^HEALTHPLAN^SN` }
    const second = { ...first, name: first.name.replace(/\^.*/, '^Alex') }
    care.give(1, story.register(first), story.register(second, 'CLINIC'))
  },
  'placeholder numbers'(story, care) {
    const ssn = story.random.pick(['000-00-0000', '999-99-9999', '111111111'])
    const register = () => story.register({ ...story.person(), ssn, shared: `${ssn}^^^USSSA^SS` })
    care.give(1, register(), register())
  },
  'trauma patient named'(story, care) {
    const person = story.person()
    const patient = story.register(unnamed(story, 'U'))
    const happen = visitOf(story, patient)
    story.send(happen('A01'))
    const report = reported(story, patient)
    const late = new Report(story, patient).measure('F')
    Object.assign(patient, person)
    story.announce(happen('A08'))
    story.send(report.correct())
    care.give(1, patient)
    story.send(late)
  },
  'trauma patient merged'(story, care) {
    const known = story.register()
    care.give(0.5, known)
    const unknown = story.register(unnamed(story, known.sex))
    const happen = visitOf(story, unknown)
    const report = reported(story, unknown)
    story.send(happen('A01'))
    merge(story, unknown, known)
    story.send(report.correct())
    care.give(0.5, known)
    story.send(happen('A03'))
  },
  'corrected name and birth date'(story, care) {
    const patient = story.register()
    for (const change of [
      { name: patient.name.replace(/.*\^/, 'Vasquez^') },
      { born: story.person().born },
    ]) {
      care.give(0.5, patient)
      story.announce(story.adt(Object.assign(patient, change), 'A31'))
    }
    reported(story, patient)
  },
  'number change'(story, care) {
    const patient = story.register()
    care.give(0.5, patient)
    const report = reported(story, patient)
    const old = { ...patient }
    patient.retired.push(old.number)
    patient.number = story.id('MAIN')
    story.announce(story.adt(patient, 'A47', segment('MRG', { 1: cx(old.number) })))
    story.send(report.correct())
    care.give(0.5, patient)
    story.send(misnamed(report.correct(), old))
  },
  merge(story, care) {
    const person = story.person()
    const first = story.register(person)
    const second = story.register(person)
    care.give(0.6, first, second)
    const report = reported(story, second)
    merge(story, second, first)
    story.send(report.correct())
    care.give(0.4, first)
    story.send(misnamed(report.correct(), second))
  },
  unmerge(story, care) {
    const first = story.register()
    const { name, born, sex } = first
    const namesake = story.register({ ...story.person(), name, born, sex })
    care.give(0.5, first, namesake)
    care.finish()
    const during = reported(story, namesake)
    const after = reported(story, namesake)
    const mistake = merge(story, namesake, first)
    story.rest()
    story.send(during.correct())
    const own = reported(story, first)
    // Once they are apart again, nothing could tell whose a message under the common number is.
    story.rest()
    namesake.mergedInto = undefined
    story.send(story.adt(first, 'A37', fullPid(namesake).replace('PID|1', 'PID|2')))
    story.rest()
    story.send(after.correct())
    story.send(own.correct())
    story.send(mistake)
    care.give(0.5, first, namesake)
  },
  'visit under the wrong patient'(story, care) {
    const right = story.register()
    const wrong = story.register()
    // Whatever name is on the wristband, it all happens to the right patient.
    const wristband = { ...wrong, facts: right.facts }
    const happen = visitOf(story, wristband)
    const { visit } = wristband
    story.send(happen('A01', 'DG1|1||I21.4^Myocardial infarction^I10|||F'))
    right.facts.set(happen, 'diagnosis I21.4 confirmed')
    const report = new Report(story, wristband)
    const order = new Order(report)
    order.ask('NW')
    story.send(report.measure('F'))
    order.becomes('completed')
    visit.movedTo = right
    story.publish(wristband, { ...wrong })
    story.announce(
      happen('A45', segment('MRG', { 1: cx(wrong.number), 5: `${visit.number}^^^MAIN^VN` })),
    )
    story.publish(wristband, { ...right })
    story.send(report.correct())
    story.send(happen('A03'))
    care.give(1, right, wrong)
  },
  'doubt: the same patient'(story, care) {
    const patient = story.register()
    care.give(0.95, patient)
    const report = new Report(story, patient)
    const mistyped = {
      ...patient,
      name: patient.name.replace(/.*\^/, 'Maiden^'),
      born: '1930-04-05',
    }
    const decision = { choice: 'patient', number: patient.number }
    sendDoubtful(story, misnamed(report.measure('P'), mistyped), decision)
    story.send(report.confirm())
    care.give(0.05, patient)
  },
  'doubt: a wrong number'(story, care) {
    const patient = story.register()
    care.give(0.95, patient)
    const stranger = { ...patient, ...STRANGER, facts: new Map() }
    sendDoubtful(story, new Report(story, stranger).measure('F'), { choice: 'discard' })
    reported(story, patient)
    care.give(0.05, patient)
  },
  'doubt: a new patient'(story, care) {
    const patient = story.register({ ...story.person(), regional: story.id('REGION') })
    const stranger = story.add(STRANGER, 'CLINIC')
    care.give(0.95, patient)
    const report = new Report(story, stranger)
    const mistyped = { ...stranger, number: [stranger.number, patient.regional] }
    sendDoubtful(story, misnamed(report.measure('F'), mistyped), { choice: 'new' })
    story.send(report.correct())
    care.give(0.05, patient)
  },
}

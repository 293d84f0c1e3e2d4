// Episodes of what registration knows of a stay: planned operations, resuscitation and isolation.
import { HOUR } from './departments.ts'
import { codeOf, segment, stamp } from './hl7.ts'
import { inSummary, maybe } from './truth.ts'
import { visitOf } from './wards.ts'

export const OPERATIONS = ['38100^Splenectomy^C4', '50220^Nephrectomy^C4', '60240^Thyroidectomy^C4']
export const ISOLATIONS = ['Contact isolation', 'Droplet isolation', 'Airborne isolation']
const DNR = 'DNR^Do not resuscitate^HL70435'
const FULL_CODE = 'FULL^Full code^L'

/** Books an operation with a pre-admission. Until it is done, the chart need not have it. */
function plan(story, patient, hoursAhead) {
  const happen = visitOf(story, patient)
  const code = story.random.pick(OPERATIONS)
  const due = story.now + hoursAhead * HOUR
  const pr1 = (time) => segment('PR1', { 1: 1, 3: code, 5: stamp(time) })
  const line = (status) => `procedure ${codeOf(code)} ${status}`
  patient.facts.set(happen, maybe(line('preparation')))
  story.send(happen('A05', pr1(due)))
  return { happen, code, due, pr1, line }
}

/** Makes a resuscitation status the patient's newest, and gives the segment that states it. */
function decide(story, patient, status) {
  const line = inSummary('do not resuscitate, with a visit and a date')
  // Another number of the story may be hers too, so this status may replace the one under that.
  for (const { facts } of story.patients) if (facts.get(DNR) === line) facts.set(DNR, maybe(line))
  patient.facts.set(DNR, status === DNR ? line : [])
  const [name, position] = story.sender('REG').habits.directiveField.split('-')
  return segment(name, { [position]: status })
}

/** Each event of the stay repeats the isolation, or only the first does. */
const isolated = (...events) =>
  function* (story, patient) {
    const happen = visitOf(story, patient)
    const { isolationField, repeatsPv2 } = story.sender('REG').habits
    const name = story.random.pick(ISOLATIONS)
    const pv2 = segment('PV2', { [isolationField]: `${name.slice(0, 4).toUpperCase()}^${name}^L` })
    for (const [i, event] of events.entries()) {
      patient.facts.set(happen, /A03|A11/.test(event) ? [] : inSummary(name))
      yield story.send(i === 0 || repeatsPv2 ? happen(event, pv2) : happen(event))
    }
  }

export const REGISTRATION = {
  *'planned operation'(story, patient) {
    yield plan(story, patient, 18 * 24)
  },
  *'planned operation cancelled'(story, patient) {
    const { happen, line } = plan(story, patient, 18 * 24)
    yield
    patient.facts.set(happen, maybe(line('preparation'), line('not-done'), line('withdrawn')))
    story.send(happen('A38'))
  },
  *'planned operation done'(story, patient) {
    const { happen, code, due, pr1, line } = plan(story, patient, 30)
    yield
    yield story.send(happen('A01'))
    while (story.now < due) story.tick()
    const done = story.random.chance(0.5) ? due : story.tick()
    patient.facts.set(happen, [line('completed'), inSummary('operation', code.split('^')[1])])
    story.send(happen('A03', pr1(done)))
  },
  *'do not resuscitate'(story, patient) {
    const happen = visitOf(story, patient)
    yield story.send(happen('A01', decide(story, patient, DNR)))
    if (story.random.chance(0.5)) story.send(happen('A03'))
  },
  *'resuscitation status changed'(story, patient) {
    const happen = visitOf(story, patient)
    const [first, later] = story.random.chance(0.5) ? [DNR, FULL_CODE] : [FULL_CODE, DNR]
    yield story.send(happen('A01', decide(story, patient, first)))
    story.send(happen('A08', decide(story, patient, later)))
  },
  isolation: isolated('A01', 'A02'),
  'isolation, then discharge': isolated('A01', 'A03'),
  'isolation, and a cancelled discharge': isolated('A01', 'A03', 'A13'),
}

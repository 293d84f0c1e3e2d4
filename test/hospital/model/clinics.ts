// Episodes of the front desk and the problem list.
import { codeOf, cx, iso, segment, stamp } from './hl7.ts'
import { Order } from './orders.ts'
import { Report } from './results.ts'
import { allergy, visitOf } from './wards.ts'

const DAY = 86_400_000
const PROBLEMS = [
  ['44054006', 'Type 2 diabetes'],
  ['255055008', 'Neoplasm of head & neck'],
  ['16932000', 'Nausea & vomiting'],
]
const BOOKINGS = { S12: 'Booked', S13: 'Booked', S15: 'Cancelled', S26: 'Noshow' }

const appointment = (...events) =>
  function* (story, patient) {
    const id = `${story.id('APPT')}^REG`
    let start
    for (const event of events) {
      const status = BOOKINGS[event]
      if (status === 'Booked') start = story.tick() + DAY * (1 + story.random.below(30))
      patient.facts.set(id, `appointment ${codeOf(id)} ${status.toLowerCase()} ${iso(start)}`)
      const segments = [
        segment('SCH', { 1: id, 2: id, 7: 'FOLLOWUP', 11: `^^30^${stamp(start)}`, 25: status }),
        story.sender('REG').pid(patient),
        'RGS|1',
        segment('AIS', { 1: 1, 3: 'CARD^Cardiology^L', 4: stamp(start), 7: 30, 8: 'min' }),
      ]
      yield story.send(story.write('REG', patient.site, `SIU^${event}`, segments))
    }
  }

const PROBLEM_EVENTS = {
  PC1: { action: 'AD', status: 'active' },
  PC2: { action: 'UP', status: 'resolved' },
  PC3: { action: 'DE' },
}

const problem = (...events) =>
  function* (story, patient) {
    const id = story.id('PROB')
    const [code, name] = story.random.pick(PROBLEMS)
    for (const event of events) {
      const { action, status } = PROBLEM_EVENTS[event]
      const now = stamp(story.tick())
      patient.facts.set(id, `problem ${code} ${name} ${status ?? 'withdrawn'}`)
      const prb = segment('PRB', {
        1: action,
        2: now,
        3: `${code}^${story.sender('EHR').text(name)}^SCT`,
        4: `${id}^EHR`,
        9: status === 'resolved' ? now : '',
        14: status,
      })
      yield story.send(story.from('EHR', patient, `PPR^${event}`, prb))
    }
  }

/** An order follows each change, and repeats the allergy as its senders know it. */
const repeated = (episode) =>
  function* (story, patient) {
    for (const _ of episode(story, patient))
      yield new Order(new Report(story, patient)).becomes('active').ask('NW')
  }

export const CLINICS = {
  'moved appointment': appointment('S12', 'S13'),
  'cancelled appointment': appointment('S12', 'S15'),
  'missed appointment': appointment('S12', 'S26'),
  'new problem': problem('PC1'),
  'resolved problem': problem('PC1', 'PC2'),
  'deleted problem': problem('PC1', 'PC3'),
  'copy of an updated allergy': repeated(allergy('A', 'U')),
  'copy of a deleted allergy': repeated(allergy('A', 'D')),
  *'reaction that only a department knows'(story, patient) {
    const id = story.id('ALG')
    const al1 = (reaction) => `AL1|1|DA|${id}^Contrast ${id}^L|MO|${reaction}`
    yield story.send(story.adt(patient, 'A31', al1('Itching')))
    patient.facts.set(id, `allergy ${id} Itching Swelling moderate`)
    const order = new Order(new Report(story, patient)).becomes('active').ask('NW')
    order.text = order.text.replace('\rORC', `\r${al1('Swelling')}\rORC`)
  },
  *'copy of a visit'(story, patient) {
    const happen = visitOf(story, patient)
    const { visit } = patient
    const dg1 = (type) => segment('DG1', { 1: 1, 3: 'K80.2^Gallstones^I10', 6: type })
    const pr1 = { 1: 1, 3: '47562^Cholecystectomy^C4', 5: stamp(story.tick()) }
    yield story.send(happen('A01', dg1('W'), segment('PR1', pr1)))
    yield story.send(happen('A02'))
    yield story.send(happen('A08', dg1('F'), segment('PR1', { ...pr1, 20: 'D' })))
    patient.facts.set(happen, ['diagnosis K80.2 confirmed', 'procedure 47562 withdrawn'])
    const radiology = story.sender('RIS')
    const copy = radiology.copyOf(visit)
    const segments = [
      segment('EVN', { 1: 'A08', 2: stamp(story.tick()) }),
      radiology.pid(patient),
      copy.pv1,
      ...radiology.al1(patient),
      copy.dg1,
      copy.pr1,
    ]
    story.send(story.write('RIS', patient.site, 'ADT^A08', segments))
  },
  *'emergency visit becomes a stay'(story, patient) {
    const happen = visitOf(story, patient)
    const { visit } = patient
    const report = new Report(story, patient)
    yield story.send(happen('A04'))
    const { number } = patient.mergedInto ?? patient
    yield story.send(
      happen('A06', segment('MRG', { 1: cx(number), 5: `${visit.number}^^^MAIN^VN` })),
    )
    yield story.send(report.measure('F'))
    story.send(happen('A03'))
  },
}

// What happened to one patient, or to two who could be confused, and the messages that tell of it.
import { fullPid, iso, segment, shortPid, stamp } from './hl7.ts'

const FAMILIES = ['Achterberg', "O'Dwyer", 'Núñez', 'Kowalczyk', 'Tran', 'Smith-Baptiste', 'Haddad']
const GIVEN = { F: ['Imke', 'Zoë', 'Priya', 'Odile'], M: ['Tobias', 'José', 'Kwame', 'Anselm'] }

export class Story {
  /** In the order of delivery. */
  messages = []
  /** One for each registration. `facts` maps each thing in its chart to a line of the truth. */
  patients = []
  events = []
  allergens = new Set()
  now = Date.UTC(2025, 0, 6)
  #serial = 0

  constructor(number, random) {
    this.number = number
    this.random = random
  }

  id(prefix) {
    return `${prefix}-${this.number}-${++this.#serial}`
  }

  tick() {
    return (this.now += 60_000 * (1 + this.random.below(60)))
  }

  /** Names repeat often, so only numbers tell the hospital's patients apart. */
  person() {
    const { random } = this
    const sex = random.pick(['F', 'M'])
    return {
      name: `${random.pick(FAMILIES)}^${random.pick(GIVEN[sex])}`,
      born: iso(Date.UTC(1935, 0, random.below(25_000))).slice(0, 10),
      sex,
      street: `${1 + random.below(900)} Alder Road`,
      phone: `555-${1000 + random.below(9000)}`,
      kin: random.pick(FAMILIES),
    }
  }

  add(details, site = 'MAIN') {
    const patient = { ...details, site, number: this.id(site), retired: [], facts: new Map() }
    this.patients.push(patient)
    return patient
  }

  register(details = this.person(), site = 'MAIN') {
    const patient = this.add(details, site)
    this.send(this.adt(patient, 'A28'))
    return patient
  }

  /** Writes a message now. It arrives when it is passed to `send`. */
  write(application, site, type, segments) {
    const id = this.id('MSG')
    const header = `MSH|^~\\&|${application}|${site}|STELE|HUB|${stamp(this.tick())}||${type}|${id}|P|2.5.1||||||UNICODE UTF-8`
    const route = this.random.chance(0.1) ? 'ingest' : 'mllp'
    return { id, route, text: [header, ...segments].filter(Boolean).join('\r') }
  }

  /** From the registration system. */
  adt(patient, event, ...segments) {
    const current = patient.mergedInto ?? patient
    const hasKin = current.kin && ['A01', 'A04', 'A08', 'A28', 'A31'].includes(event)
    return this.write('REG', patient.site, `ADT^${event}`, [
      segment('EVN', { 1: event, 2: stamp(this.tick()) }),
      fullPid(current),
      hasKin && segment('NK1', { 1: 1, 2: `${current.kin}^Robin`, 3: 'SIB^Sibling^HL70063' }),
      ...segments,
    ])
  }

  /** From a department. */
  from(application, patient, type, ...segments) {
    const pid = shortPid(patient.mergedInto ?? patient)
    return this.write(application, patient.site, type, [pid, ...segments])
  }

  send(message) {
    this.messages.push(message)
    return message
  }

  /** For each person, the numbers that must find the chart, and all of its lines. */
  charts() {
    const people = Map.groupBy(this.patients, (each) => each.mergedInto ?? each)
    return Array.from(people, ([{ name, born, sex, street, phone, kin, died }, parts]) => {
      const numbers = parts.flatMap((each) =>
        [each.number, each.regional ?? [], each.retired].flat(),
      )
      const details = { name, born, sex, street, phone, kin, died: died && iso(died) }
      const lines = [
        ...Object.entries(details).flatMap(([key, value]) => (value ? `${key} ${value}` : [])),
        ...numbers.map((number) => `number ${number}`),
        ...parts.flatMap(({ facts }) => [...facts.values()]),
      ]
      return { numbers, accounts: parts.length, lines }
    })
  }
}

// What happened to one patient, or to two who could be confused, and the messages that tell of it.
import { Department, departmentOf, DEPARTMENTS, HOUR } from './departments.ts'
import { fullPid, iso, segment, stamp } from './hl7.ts'
import { SUMMARY } from './truth.ts'

const FAMILIES = ['Achterberg', "O'Dwyer", 'Núñez', 'Kowalczyk', 'Tran', 'Smith-Baptiste', 'Haddad']
const GIVEN = {
  F: ['Imke', 'Zoë', 'Priyadarshini', 'Odile'],
  M: ['Tobias', 'José', 'Kwame', 'Maximilian'],
}
/** Longer than any department's delay, or the age of its copies. */
const QUIET_MS = 48 * HOUR

export class Story {
  /** In the order of delivery. */
  messages = []
  /** One for each registration. `facts` maps each thing in its chart to its lines of the truth. */
  patients = []
  events = []
  allergens = new Set()
  /** The next number for a text that must differ from all others. */
  size = 50
  now = Date.UTC(2025, 0, 6)
  /** For each thing that departments copy, what it was at each time. */
  versions = new Map()
  #serial = 0
  #arrivals = []
  #departments = {}

  constructor(number, random) {
    this.number = number
    this.random = random
    for (const [name, traits] of Object.entries(DEPARTMENTS))
      this.#departments[name] = new Department(this, traits)
  }

  sender(application) {
    return this.#departments[departmentOf(application)]
  }

  /** The other departments will hear of this version, each in its own time. */
  publish(thing, version) {
    this.versions.set(thing, [...(this.versions.get(thing) ?? []), { at: this.now, version }])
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
    const patient = {
      ...details,
      site,
      number: this.id(site),
      retired: [],
      allergies: [],
      facts: new Map(),
    }
    this.patients.push(patient)
    return patient
  }

  register(details = this.person(), site = 'MAIN') {
    const patient = this.add(details, site)
    this.announce(this.adt(patient, 'A28'))
    return patient
  }

  /** Writes a message now. It leaves when it is passed to `send`. */
  write(application, site, type, segments) {
    const id = this.id('MSG')
    const facility = site + this.sender(application).facility
    const header = `MSH|^~\\&|${application}|${facility}|STELE|HUB|${stamp(this.tick())}||${type}|${id}|P|2.5.1||||||UNICODE UTF-8`
    const route = this.random.chance(0.1) ? 'ingest' : 'mllp'
    const body = this.sender(application).withZ(segments.filter(Boolean))
    return { id, route, department: departmentOf(application), text: [header, ...body].join('\r') }
  }

  /** From the registration system. */
  adt(patient, event, ...segments) {
    const current = patient.mergedInto ?? patient
    for (const each of this.patients) this.publish(each, { ...(each.mergedInto ?? each) })
    const hasKin = current.kin && ['A01', 'A04', 'A08', 'A28', 'A31'].includes(event)
    return this.write('REG', patient.site, `ADT^${event}`, [
      segment('EVN', { 1: event, 2: stamp(this.tick()) }),
      fullPid(current),
      ...segments.filter((each) => each?.startsWith('PD1')),
      hasKin && segment('NK1', { 1: 1, 2: `${current.kin}^Robin`, 3: 'SIB^Sibling^HL70063' }),
      ...segments.filter((each) => !each?.startsWith('PD1')),
    ])
  }

  /** From a department. */
  from(application, patient, type, ...segments) {
    const pid = this.sender(application).pid(patient)
    return this.write(application, patient.site, type, [pid, ...segments])
  }

  /** Queues a message at its department. Those of other departments may overtake it. */
  send(message) {
    const arrival = this.#departments[message.department].nextArrival()
    const place = this.#arrivals.findLastIndex((other) => other <= arrival) + 1
    this.#arrivals.splice(place, 0, arrival)
    this.messages.splice(place, 0, message)
    return message
  }

  /** Sends a new name or number. No department uses it before this message has arrived. */
  announce(message) {
    const arrival = this.#arrivals[this.messages.lastIndexOf(this.send(message))]
    while (this.now < arrival) this.tick()
    return message
  }

  /** Nothing happens until every queue is empty, and every copy is up to date. */
  rest() {
    this.now += QUIET_MS
  }

  /** For each person, the numbers that must find the chart, its lines, and the summary's. */
  charts() {
    const people = Map.groupBy(this.patients, (each) => each.mergedInto ?? each)
    return Array.from(people, ([{ name, born, sex, street, phone, kin, died }, parts]) => {
      const numbers = parts.flatMap((each) =>
        [each.number, each.regional ?? [], each.retired].flat(),
      )
      const details = { name, born, sex, street, phone, kin, died: died && iso(died) }
      const all = [
        ...Object.entries(details).flatMap(([key, value]) => (value ? `${key} ${value}` : [])),
        ...numbers.map((number) => `number ${number}`),
        ...parts.flatMap(({ facts }) => [...facts.values()].flat()),
      ]
      const { lines, summary = [] } = Object.groupBy(all, (line) =>
        line.startsWith(SUMMARY) ? 'summary' : 'lines',
      )
      return { numbers, accounts: parts.length, lines, summary }
    })
  }
}

// The hospital's senders. Each has its own queue and habits, and hears late of what the others know.
import { fullPid, segment, shortPid } from './hl7.ts'

export const HOUR = 3_600_000
const EITHER = [false, true]
const COPY_HABITS = {
  sendsAddress: EITHER,
  givenLettersMax: [8, Infinity],
  allergyCopy: ['whole', 'bare', 'unknown', 'mild'],
}

/**
 * A message waits up to `delayHours` in the department's queue, and the department's copy of the
 * others' facts is up to `staleHours` old. MSH-4 is the site, followed by any `facility`.
 * Each story draws one choice of each habit.
 */
export const DEPARTMENTS = {
  registration: {
    applications: ['REG'],
    delayHours: 4,
    staleHours: 0,
    habits: { directiveField: ['PV2-45', 'PD1-15'], isolationField: [41, 42], repeatsPv2: EITHER },
  },
  ordering: {
    applications: ['EHR'],
    delayHours: 6,
    staleHours: 8,
    habits: {
      ...COPY_HABITS,
      redatesCopies: EITHER,
      namesItself: EITHER,
      noteNumber: ['whole', 'bare', 'third component', 'third component, with a namespace'],
    },
  },
  laboratory: {
    applications: ['LAB'],
    delayHours: 8,
    staleHours: 12,
    habits: {
      ...COPY_HABITS,
      catchAll: ['MISC', 'OTHER', '99999'],
      sendsOrderStatus: EITHER,
      susceptibilities: ['sub-id', 'child order', 'drug as value'],
      namesParent: EITHER,
    },
  },
  pharmacy: {
    applications: ['PHARMACY'],
    delayHours: 12,
    staleHours: 12,
    habits: { ...COPY_HABITS, acceptance: ['OK', 'NW'], answers: [/NW/, /NW|HD|DC/, /./] },
  },
  dispensary: {
    applications: ['DISPENSARY'],
    facility: 'RX',
    delayHours: 12,
    staleHours: 12,
    habits: {
      ...COPY_HABITS,
      spelling: ['whole', 'bare', 'with an OID', 'lower case'],
      stop: ['OD', 'DC', 'SC'],
    },
  },
  pathology: {
    applications: ['PATH'],
    delayHours: 16,
    staleHours: 24,
    habits: {
      ...COPY_HABITS,
      labels: ['123', 'ABC'],
      sitesFirst: EITHER,
      sendsMargins: EITHER,
      correctsOneSpecimen: EITHER,
    },
  },
  radiology: {
    applications: ['RIS'],
    delayHours: 16,
    staleHours: 24,
    habits: {
      ...COPY_HABITS,
      lines: ['segments', 'counted', 'strings', 'repeats', 'breaks'],
      addendum: ['alone as B', 'alone as C', 'with the report'],
      pieceCharacters: [76, 250, 65_536],
      section: ['RAD', 'CT', ''],
      sendsTechnique: EITHER,
      sendsOrderStatus: EITHER,
    },
  },
  bedside: { applications: ['MONITOR', 'MAR'], delayHours: 0, staleHours: 0, habits: {} },
}
const COMMON_HABITS = { escapes: EITHER, sendsZ: EITHER }

export const departmentOf = (application) =>
  Object.keys(DEPARTMENTS).find((name) => DEPARTMENTS[name].applications.includes(application))

export class Department {
  #story
  #delayMsMax
  #staleMs
  #lastArrival = 0

  constructor(story, { facility = '', delayHours, staleHours, habits }) {
    const { random } = story
    this.#story = story
    this.facility = facility
    this.#delayMsMax = delayHours * HOUR
    this.#staleMs = random.below(staleHours * HOUR)
    const choices = Object.entries({ ...COMMON_HABITS, ...habits })
    this.habits = Object.fromEntries(choices.map(([name, each]) => [name, random.pick(each)]))
  }

  /** When a message that is sent now arrives. The queue keeps its order. */
  nextArrival() {
    const { now, random } = this.#story
    this.#lastArrival = Math.max(this.#lastArrival, now + random.below(this.#delayMsMax))
    return this.#lastArrival
  }

  /** The version of a published thing that this department has: at least the first. */
  copyOf(thing) {
    const { now, versions } = this.#story
    const all = versions.get(thing) ?? []
    return (all.findLast(({ at }) => at <= now - this.#staleMs) ?? all[0])?.version
  }

  /** Text as this department puts it into a component. */
  text(words) {
    return this.habits.escapes ? words?.replaceAll('&', '\\T\\').replaceAll('^', '\\S\\') : words
  }

  pid(patient) {
    const { sendsAddress, givenLettersMax } = this.habits
    const copy = this.copyOf(patient) ?? patient
    const [family, given] = copy.name.split('^')
    const known = { ...copy, name: `${family}^${given.slice(0, givenLettersMax)}` }
    return sendsAddress ? fullPid(known) : shortPid(known)
  }

  pv1(visit) {
    return this.copyOf(visit)?.pv1
  }

  dg1(visit) {
    return this.copyOf(visit)?.dg1
  }

  al1(patient) {
    const copies = patient.allergies.map((each) => this.copyOf(each)).filter(Boolean)
    return copies.map(({ code, severity, reaction }, i) => {
      const details = {
        whole: { 4: severity, 5: this.text(reaction) },
        bare: {},
        unknown: { 4: 'U', 5: 'Unknown' },
        mild: { 4: 'MI', 5: this.text(reaction) },
      }[this.habits.allergyCopy]
      return segment('AL1', { 1: i + 1, 2: 'DA', 3: code, ...(reaction && details) })
    })
  }

  /** Some vendors follow standard segments with one of their own. */
  withZ(segments) {
    if (!this.habits.sendsZ) return segments
    return segments.flatMap((each) =>
      /^(PV1|ORC|OBR|OBX|RXE)/.test(each) ? [each, `Z${each.slice(1, 3)}|1|V7`] : each,
    )
  }
}

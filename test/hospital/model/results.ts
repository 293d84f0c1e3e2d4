// Episodes of the laboratory and the monitors. At each `yield`, other things happen to the patient.
import { codeOf, iso, segment, stamp, systemOf } from './hl7.ts'

const STATUS = { P: 'preliminary', F: 'final', C: 'corrected' }
const ELECTROLYTES = {
  code: '24326-1^Electrolytes^LN',
  tests: [
    { code: '2951-2^Sodium^LN', unit: 'mmol/L', range: [135, 145] },
    { code: '2823-3^Potassium^LN', unit: 'mmol/L', range: [3.5, 5.1] },
    { code: '2075-0^Chloride^LN', unit: 'mmol/L', range: [98, 107] },
  ],
}
const BLOOD_COUNT = {
  code: '24360-0^Hemoglobin and hematocrit^LN',
  tests: [
    { code: '718-7^Hemoglobin^LN', unit: 'g/dL', range: [12, 16] },
    { code: '4544-3^Hematocrit^LN', unit: '%', range: [36, 48] },
  ],
}
const VITALS = {
  code: '85353-1^Vital signs^LN',
  tests: [{ code: '8867-4^Heart rate^LN', unit: '/min', range: [60, 100] }],
}
const ISOLATE = { code: '630-4^Bacteria identified in urine^LN' }
const CULTURE = { code: ISOLATE.code, tests: [ISOLATE, ISOLATE, ISOLATE] }
const BACTERIA = ['E. coli', 'K. pneumoniae', 'E. faecalis', 'P. aeruginosa', 'S. marcescens']

/** One specimen's report. Each method changes the truth, and returns the message that says so. */
export class Report {
  application = 'LAB'
  type = 'ORU^R01'

  constructor(story, patient, panel = story.random.pick([ELECTROLYTES, BLOOD_COUNT])) {
    Object.assign(this, { story, patient, panel, code: panel.code, visit: patient.visit })
    this.filler = story.id('LAB')
    this.taken = story.tick()
    this.results = panel.tests.map((test, i) => ({ position: i + 1, ...test }))
  }

  measure(status, results = this.results) {
    const { random } = this.story
    for (const result of results) {
      const others = BACTERIA.filter((name) => this.results.every(({ value }) => value !== name))
      result.value = result.range
        ? Number((result.range[0] * (0.9 + 0.3 * random.next())).toFixed(2))
        : random.pick(others)
      result.status = status
    }
    return this.issue(status, results)
  }

  /** Some laboratories repeat the results that have not changed. */
  correct() {
    const { random } = this.story
    const message = this.measure('C', [random.pick(this.results.slice(1))])
    return random.chance(0.3) ? this.issue('C', this.results) : message
  }

  confirm() {
    for (const result of this.results) result.status = 'F'
    return this.issue(
      'F',
      this.results.map(({ code, position }) => ({ code, position, status: 'U' })),
    )
  }

  withdrawOne() {
    const result = this.story.random.pick(this.results)
    result.status = this.story.random.pick(['W', 'D'])
    return this.issue('C', [result])
  }

  cancel() {
    for (const result of this.results) result.status = 'X'
    return this.issue('X', [])
  }

  issue(status, results) {
    const issued = this.story.tick()
    this.#record(status)
    this.story.publish(this, { status, issued, results: structuredClone(this.results) })
    return this.#write(this.application, { status, issued, results })
  }

  /** Another department repeats the report. That changes no truth. */
  copyFrom(application) {
    const sender = this.story.sender(application)
    const copy = sender.copyOf(this)
    const issued = sender.habits.redatesCopies ? this.story.tick() : copy.issued
    return this.#write(application, { ...copy, issued })
  }

  #write(application, { status, issued, results }) {
    const { story, patient, taken, type } = this
    const sender = story.sender(application)
    return story.from(
      application,
      patient,
      type,
      sender.pv1(this.visit),
      type === 'OUL^R22' && segment('SPM', { 1: 1, 2: this.filler, 4: 'BLD^Blood^HL70487' }),
      segment('OBR', {
        1: 1,
        2: this.placer,
        3: `${this.filler}^LAB`,
        4: this.code,
        7: stamp(taken),
        22: stamp(issued),
        25: status,
      }),
      ...results.flatMap((each) => {
        const kind = { number: 'NM', string: 'ST' }[typeof each.value]
        const value = {
          2: kind,
          5: each.value,
          6: sender.text(each.unit),
          7: each.range?.join('-'),
        }
        const obx = segment('OBX', {
          1: each.position,
          3: each.code,
          ...value,
          11: each.status,
          14: stamp(taken),
        })
        return [obx, each.note && segment('NTE', { 1: 1, 3: each.note })]
      }),
    )
  }

  #record(reportStatus) {
    const { facts } = this.patient
    for (const result of this.results.filter((each) => each.status)) {
      const { code, status, value, unit, range, note } = result
      const state = STATUS[status]
        ? [STATUS[status], value, unit, range?.join('-'), note]
        : ['withdrawn']
      // A local code may stand for many tests, so its name counts.
      const test = code.endsWith('^L') ? code.split('^')[1] : codeOf(code)
      facts.set(result, `result ${test} ${iso(this.taken)} ${state.join(' ').trim()}`)
    }
    if (this.code === VITALS.code) return
    const values = this.results.filter(({ status }) => STATUS[status]).map(({ value }) => value)
    facts.set(
      this,
      `report ${this.filler} ${STATUS[reportStatus] ?? 'withdrawn'} [${values.sort()}]`,
    )
  }
}

/** A monitor sends all readings of a stay under one order number. */
export function* monitor(story, patient, readings = 3) {
  const bed = { application: 'MONITOR', filler: story.id('BED') }
  for (let n = 0; n < readings; n++)
    yield story.send(Object.assign(new Report(story, patient, VITALS), bed).measure('F'))
}

function order(report, control, state, truth) {
  const { story, patient, code } = report
  report.placer ??= `${story.id('ORD')}^EHR`
  patient.facts.set(report.placer, `order ${codeOf(report.placer)} ${codeOf(code)} ${truth}`)
  return story.from(
    'EHR',
    patient,
    code === ELECTROLYTES.code ? 'ORM^O01' : 'OML^O21',
    segment('ORC', { 1: control, 2: report.placer, 5: state, 9: stamp(story.tick()) }),
    segment('OBR', { 1: 1, 2: report.placer, 4: code }),
  )
}

const preliminary = (report) => report.measure('P')
const final = (report) => report.measure('F')
const correct = (report) => report.correct()
const place = (report) => order(report, 'NW', '', 'active')
const complete = (report) => order(report, 'SC', 'CM', 'completed')

const inTurn = (steps, panel) =>
  function* (story, patient) {
    const report = new Report(story, patient, panel)
    for (const step of steps) yield story.send(step(report))
  }

/** The last message overtakes the one before it, which an engine may stamp anew in MSH-7. */
const overtaken = (steps) =>
  function* (story, patient) {
    const report = new Report(story, patient)
    const messages = steps.map((step) => step(report))
    const [late] = messages.splice(-2, 1)
    for (const message of messages) yield story.send(message)
    if (story.random.chance(0.7)) late.text = late.text.replace(/\d{14}-0500/, stamp(story.tick()))
    story.send(late)
  }

/** A bedside meter writes FHIR. */
function* glucose(story, patient) {
  const id = story.id('POC')
  const taken = iso(story.tick())
  for (const status of ['final', 'corrected']) {
    const { number } = patient.mergedInto ?? patient
    const value = 60 + story.random.below(200)
    const resource = {
      resourceType: 'Observation',
      id,
      identifier: [{ system: 'urn:oid:2.999.7.1.4', value: id }],
      status,
      code: { coding: [{ system: 'http://loinc.org', code: '2339-0' }] },
      subject: { reference: `Patient?identifier=${systemOf(number)}|${number}` },
      effectiveDateTime: taken,
      issued: iso(story.tick()),
      valueQuantity: { value, unit: 'mg/dL' },
    }
    const entry = [{ resource, request: { method: 'PUT', url: `Observation/${id}` } }]
    const text = JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry })
    patient.facts.set(id, `result 2339-0 ${taken} ${status} ${value} mg/dL`)
    yield story.send({ id: story.id('MSG'), route: 'fhir', department: 'bedside', text })
  }
}

export const RESULTS = {
  'open order': inTurn([place]),
  'completed order': inTurn([place, preliminary, final, complete]),
  'cancelled order': inTurn([place, (report) => order(report, 'CA', 'CA', 'revoked')]),
  'preliminary result': inTurn([preliminary]),
  'final without a value': inTurn([preliminary, (report) => report.confirm()]),
  'corrected result': inTurn([final, correct, correct]),
  'withdrawn result': inTurn([final, (report) => report.withdrawOne()]),
  'cancelled report': inTurn([final, (report) => report.cancel()]),
  'equal codes in a report': inTurn([final, correct], CULTURE),
  'result by specimen': inTurn([
    (report) => final(Object.assign(report, { type: 'OUL^R22' })),
    correct,
  ]),
  'late preliminary result': overtaken([preliminary, final]),
  'late final result': overtaken([final, correct]),
  'late correction': overtaken([final, correct, correct]),
  'series of readings': monitor,
  'FHIR result': glucose,
  *'training message'(story, patient) {
    const report = new Report(story, patient)
    yield story.send(final(report))
    report.patient = { ...(patient.mergedInto ?? patient), facts: new Map() }
    const message = report.measure('C')
    story.send({ ...message, text: message.text.replace('|P|2.5', '|T|2.5'), isTraining: true })
  },
}

// Episodes of prescriptions to take home. The dispensary has its own MSH-4, and its own spelling.
import { codeOf, iso, segment, stamp } from './hl7.ts'
import { inSummary, summaryOfDrug } from './truth.ts'

export const HOME_DRUGS = [
  '1364430^Apixaban^RXNORM',
  '703^Amiodarone^RXNORM',
  'SPIRO^Spironolactone^L',
  'GLIP^Glipizide^L',
  '29046^Lisinopril^RXNORM',
]

/** Doses that mislead without one of their parts. `words` finds that part in a line. */
export const DOSES = {
  weekly: {
    drug: '6851^Methotrexate^RXNORM',
    // The sender's own code will do for a pattern that is not understood.
    words: /week|7 days|Monday|QJ1/i,
    timings: ['200571&Once weekly on Monday&L|0900', 'Q1W|0900', 'Q7D', 'QJ1|0900'],
  },
  maximum: {
    drug: '2683^Colchicine^RXNORM',
    words: /(?:at most|maximum|up to) 1\.5 mg/,
    timings: ['Q2H~PRN'],
    dose: [0.5, 'mg'],
    rxo: { 23: '1.5^mg' },
    rxe: { 19: '1.5^mg' },
  },
  strength: {
    drug: '2599^Clonidine^RXNORM',
    words: /\b0\.2 mg/,
    dose: [1, 'TAB'],
    rxo: { 18: 0.2, 19: 'mg' },
    rxe: { 25: 0.2, 26: 'mg' },
  },
}

const ORAL = 'RXR|PO^Oral^HL70162'

/** For each habit, ORC-2 as the dispensary writes it. */
const SPELLINGS = {
  whole: (number) => `${number}^EHR`,
  bare: (number) => number,
  'with an OID': (number) => `${number}^EHR^2.999.7.1.5^ISO`,
  'lower case': (number) => number.toLowerCase(),
}

class Prescription {
  #dispenses = 0

  constructor(story, patient, kind = { drug: story.random.pick(HOME_DRUGS) }) {
    Object.assign(this, { story, patient, dose: [15, 'mg'], ...kind })
    this.timing = `TQ1|1||${story.random.pick(kind.timings ?? ['QD'])}`
    this.habits = story.sender('DISPENSARY').habits
    this.number = story.id('RX')
    this.filler = story.id('FILL')
  }

  prescribe() {
    this.#becomes('active')
    return this.#order('NW', this.story.sender('EHR').habits.namesItself)
  }

  /** The prescriber's stop may spell the number in the other way. */
  withdraw() {
    this.#becomes('stopped')
    return this.#order('DC', this.story.random.chance(0.5))
  }

  accept() {
    return this.#send('RDE^O11', { 1: 'OK' })
  }

  stop() {
    this.#becomes('stopped')
    return this.#send('RDE^O11', { 1: this.habits.stop, 5: 'DC' })
  }

  /** Without the prescriber's number the stop is a record of its own, and the reader must see both. */
  stopUnderOwnNumber() {
    const { patient, number, drug } = this
    patient.facts.set(this, [
      this.#line('active'),
      this.#line('stopped').replace(`${number} `, ''),
      summaryOfDrug(drug, 'stopped'),
    ])
    return this.#send('RDE^O11', { 1: this.habits.stop, 2: '', 5: 'DC' })
  }

  dispense() {
    this.supply = { counter: ++this.#dispenses, time: this.story.tick() }
    return this.count(30)
  }

  /** Gives the quantity of the last dispense, or corrects it. */
  count(tablets) {
    const { patient, drug, filler } = this
    const { counter, time } = this.supply
    const line = `dispense ${codeOf(drug)} ${iso(time)} completed ${tablets} TAB`
    patient.facts.set(this.supply, line)
    const rxd = { 1: counter, 2: drug, 3: stamp(time), 4: tablets, 5: 'TAB', 7: filler }
    return this.#send('RDS^O13', { 1: 'RE' }, segment('RXD', rxd), ORAL)
  }

  #order(control, namesItself) {
    const { story, patient, number, drug, dose } = this
    const placer = namesItself ? `${number}^EHR` : number
    const orc = segment('ORC', { 1: control, 2: placer, 9: stamp(story.tick()) })
    const rxo = segment('RXO', { 1: drug, 2: dose[0], 4: dose[1], ...this.rxo })
    return story.send(story.from('EHR', patient, 'OMP^O09', orc, this.timing, rxo, ORAL))
  }

  #send(type, control, ...rest) {
    const { story, patient, drug, dose, filler, habits } = this
    const numbers = { 2: SPELLINGS[habits.spelling](this.number), 3: `${filler}^DISPENSARY` }
    const segments = [
      segment('ORC', { ...numbers, ...control, 9: stamp(story.tick()) }),
      segment('RXE', { 2: drug, 3: dose[0], 5: dose[1], 15: filler, ...this.rxe }),
      this.timing,
      ORAL,
    ]
    return story.send(story.from('DISPENSARY', patient, type, ...segments, ...rest))
  }

  #line(status) {
    return `medicine ${this.number} ${codeOf(this.drug)} ${status} ${this.dose.join(' ')}`
  }

  #becomes(status) {
    const { patient, drug, words } = this
    patient.facts.set(this, [
      this.#line(status),
      summaryOfDrug(drug, status),
      ...(words ? [inSummary('whole dose of', drug.split('^')[1])] : []),
    ])
  }
}

const prescribed = (steps, kind) =>
  function* (story, patient) {
    const prescription = new Prescription(story, patient, kind)
    yield prescription.prescribe()
    for (const step of steps) yield step(prescription)
  }

const accept = (prescription) => prescription.accept()
const stop = (prescription) => prescription.stop()
const withdraw = (prescription) => prescription.withdraw()
const dispense = (prescription) => prescription.dispense()

export const DISPENSARY = {
  'drug stopped by the dispensary': prescribed([stop]),
  'drug dispensed and stopped': prescribed([accept, dispense, stop]),
  "drug stopped under the dispensary's number": prescribed([
    (prescription) => prescription.stopUnderOwnNumber(),
  ]),
  'drug stopped under another spelling': prescribed([withdraw]),
  'dispense that crosses a stop': prescribed([accept, withdraw, dispense]),
  'drug dispensed twice': prescribed([dispense, dispense]),
  'corrected dispense': prescribed([dispense, (prescription) => prescription.count(28)]),
  'weekly dose': prescribed([accept], DOSES.weekly),
  'daily maximum': prescribed([accept], DOSES.maximum),
  'dose in tablets': prescribed([dispense], DOSES.strength),
}

// Episodes of radiology. The truth is what the radiologist wrote, however it is cut into segments.
import { hash } from 'node:crypto'
import { lines as pageOf, pdfOf } from '../../helpers/inputs/pdf.ts'
import { iso, segment, stamp } from './hl7.ts'
import { Order } from './orders.ts'
import { either, inDoubt, inSummary, maybe } from './truth.ts'

export const STUDY = '24725-4^CT head^LN'
const SITES = ['frontal lobe', 'head & neck', 'posterior fossa', 'left orbit', 'skull base']

/** For each habit, the OBX fields that carry these lines. */
const LAYOUTS = {
  segments: (lines) => lines.map((line) => ({ 2: 'TX', 5: line })),
  counted: (lines) => lines.map((line, i) => ({ 2: 'TX', 4: i + 1, 5: line })),
  strings: (lines) => lines.map((line) => ({ 2: 'ST', 5: line })),
  repeats: (lines) => [{ 2: 'TX', 5: lines.join('~') }],
  breaks: (lines) => [{ 2: 'FT', 5: lines.join('\\.br\\') }],
}

class Study {
  application = 'RIS'
  code = STUDY
  addenda = []

  constructor(story, patient, hasFile) {
    Object.assign(this, { story, patient, hasFile, visit: patient.visit })
    this.sender = story.sender('RIS')
    this.filler = story.id('RAD')
    this.taken = story.tick()
  }

  /** Writes the body anew. The report goes out whole, with the addenda that it has. */
  dictate(status, findings) {
    const lines = Array.from({ length: findings }, () => this.#finding())
    this.body = ['CT HEAD', ...lines, `IMPRESSION: ${this.#finding()}`]
    if (this.hasFile) this.file = pdfOf([pageOf(...this.body)])
    return this.#issue(status, [...this.#wholeText(), ...this.#pieces()])
  }

  append() {
    const lines = ['ADDENDUM:', `Reading ${this.addenda.length + 2}. ${this.#finding()}`]
    this.addenda.push(lines)
    const { addendum } = this.sender.habits
    if (addendum === 'with the report')
      return this.#issue('C', [...this.#wholeText(), ...this.#pieces()])
    return this.#issue('C', this.#text(lines), addendum === 'alone as B' ? 'B' : 'C')
  }

  #finding() {
    const { random } = this.story
    return `There is a lesion of ${2 + random.below(40)} mm in the ${random.pick(SITES)}.`
  }

  #text(lines) {
    return LAYOUTS[this.sender.habits.lines](lines.map((line) => this.sender.text(line)))
  }

  #wholeText() {
    return this.#text([...this.body, ...this.addenda.flat()])
  }

  #pieces() {
    if (!this.hasFile) return []
    const piece = new RegExp(`.{1,${this.sender.habits.pieceCharacters}}`, 'g')
    return this.file
      .toString('base64')
      .match(piece)
      .map((data, i) => ({ 2: 'ED', 3: 'PDF^Report^L', 4: i + 1, 5: `^AP^PDF^Base64^${data}` }))
  }

  #issue(status, values, valueStatus = status) {
    const { story, patient, filler, taken } = this
    this.#record(status)
    const obr = segment('OBR', {
      1: 1,
      2: this.placer,
      3: `${filler}^RIS`,
      4: STUDY,
      7: stamp(taken),
      22: stamp(story.tick()),
      24: 'RAD',
      25: status,
    })
    const obx = values.map((value, i) =>
      segment('OBX', { 1: i + 1, 3: STUDY, ...value, 11: valueStatus }),
    )
    return story.from('RIS', patient, 'ORU^R01', this.sender.pv1(this.visit), obr, ...obx)
  }

  #record(status) {
    const texts = [this.body, ...this.addenda].map((lines) => lines.join(' '))
    const files = this.hasFile ? [hash('sha256', this.file)] : []
    const shown = (line) => inSummary('finding CT head', /lesion of \d+ mm/.exec(line)[0])
    // Of two addenda that each come alone as a correction, the second may be meant to replace the first.
    const mayBeRivals = this.sender.habits.addendum === 'alone as C' && this.addenda.length > 1
    const added = this.addenda
      .map((lines) => shown(lines.at(-1)))
      .map((line) => (mayBeRivals ? either(line, inDoubt(line)) : line))
    const conclusions = [shown(this.body.at(-1)), ...added]
    this.patient.facts.set(this, [
      ...this.body.slice(1).map((line) => maybe(shown(line))),
      ...(status === 'P' ? [] : conclusions),
      `study ${this.filler} ${status === 'P' ? 'preliminary' : 'signed'}`,
      ...texts.map((text) => `text ${iso(this.taken)} of ${this.filler} ${text}`),
      ...files.map((file) => `file of ${this.filler} ${file}`),
    ])
  }
}

const draft = (study) => study.dictate('P', 4)
const sign = (study) => study.dictate('F', 3)
const shorten = (study) => study.dictate('C', study.story.random.below(3))
const append = (study) => study.append()

const read = (steps, { hasFile = false } = {}) =>
  function* (story, patient) {
    const study = new Study(story, patient, hasFile)
    const order = new Order(study)
    yield order.becomes('active').ask('NW')
    yield order.becomes('completed').answer('SC', 'CM')
    for (const step of steps) yield story.send(step(study))
  }

export const RADIOLOGY = {
  'draft and signed text': read([draft, sign]),
  'shorter correction': read([sign, shorten]),
  'two addenda': read([sign, append, append]),
  'addendum to a correction': read([sign, shorten, append]),
  'correction after an addendum': read([sign, append, shorten]),
  'PDF in pieces, and an addendum': read([sign, append], { hasFile: true }),
  'corrected PDF': read([sign, shorten], { hasFile: true }),
}

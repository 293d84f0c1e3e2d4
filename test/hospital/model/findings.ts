// Episodes of radiology and pathology, which report every study under the same few codes.
import { segment, stamp } from './hl7.ts'
import { either, inDoubt, inSummary, maybe } from './truth.ts'

export const SCANS = ['CT brain', 'X-ray left wrist', 'MRI lumbar spine', 'Ultrasound abdomen']
export const BIOPSIES = ['Core biopsy', 'Surgical pathology', 'Excision biopsy']
export const SITES = ['Left breast', 'Right breast', 'Left axilla', 'Right forearm', 'Scalp']
/** A report gives each of these with its size. */
export const LESIONS = {
  scan: ['Hematoma', 'Abscess', 'Mass'],
  biopsy: ['Invasive carcinoma', 'Fibroadenoma', 'Melanoma', 'Keratosis'],
}
export const NORMAL = 'No acute abnormality'
export const FINDING_CODES = {
  impression: '19005-8^Impression^LN',
  technique: '55111-9^Technique^LN',
  site: '22633-2^Site of origin^LN',
  diagnosis: '22637-3^Final diagnosis^LN',
}

export const localCode = (name) => `${name.replaceAll(/\W/g, '').toUpperCase()}^${name}^L`

/** Draws different items. */
export function draw(random, items, count) {
  const rest = [...items]
  return Array.from({ length: count }, () => rest.splice(random.below(rest.length), 1)[0])
}

/**
 * A report that goes out whole. A subclass gives `content`, its `segments` for a version of that,
 * and the `lines` of the truth.
 */
export class WholeReport {
  constructor(story, patient, { application, prefix, section, name }) {
    Object.assign(this, { story, patient, application, section, name, visit: patient.visit })
    this.habits = story.sender(application).habits
    this.filler = story.id(prefix)
    this.taken = story.tick()
  }

  /** Changes the truth, and returns the message that says so. `sent` is what the message repeats. */
  issue(status, sent = this.content) {
    const { story, patient } = this
    const lines = status === 'X' ? [] : this.lines()
    const shown = (line) => inSummary(line.replace(this.filler, this.name))
    // A rewritten text may be an addition, so both versions may stay if the reader is told.
    const { former, latest } = this.rewritten ?? {}
    const answersTo = (line) => (line === latest ? [line, inDoubt(line)] : [line])
    patient.facts.set(this, [
      ...lines.map((line) => either(...answersTo(line))),
      ...lines.map((line) => (status === 'P' ? maybe : either)(...answersTo(line).map(shown))),
      ...(former ? [former, shown(former)].map((line) => maybe(inDoubt(line))) : []),
    ])
    const issued = story.tick()
    story.publish(this, { status, issued, content: structuredClone(this.content) })
    return this.#write(this.application, { status, issued, content: sent })
  }

  /** Lets `change` give one finding other words. */
  rewrite(change) {
    const before = this.lines()
    change()
    const at = this.lines().findIndex((line, i) => line !== before[i])
    this.rewritten = { former: before[at], latest: this.lines()[at] }
  }

  /** The ordering system repeats the report as it has it. That changes no truth. */
  forward() {
    const sender = this.story.sender('EHR')
    const copy = sender.copyOf(this)
    const issued = sender.habits.redatesCopies ? this.story.tick() : copy.issued
    return this.#write('EHR', { ...copy, issued })
  }

  obr({ status, issued }, fields) {
    return segment('OBR', {
      1: 1,
      3: `${this.filler}^${this.application}`,
      4: localCode(this.name),
      7: stamp(this.taken),
      22: stamp(issued),
      24: this.section,
      25: status,
      ...fields,
    })
  }

  obx({ status }, values) {
    return values.map((fields, i) => segment('OBX', { 1: i + 1, ...fields, 11: status }))
  }

  #write(application, version) {
    const { story, patient, visit } = this
    const segments = version.status === 'X' ? [this.obr(version)] : this.segments(version)
    const pv1 = story.sender(application).pv1(visit)
    return story.from(application, patient, 'ORU^R01', pv1, ...segments)
  }
}

/** Each size comes once in a story, so that no finding passes for another. */
const lesion = (story, kind) => `${story.random.pick(LESIONS[kind])} of ${story.size++} mm`

class Scan extends WholeReport {
  constructor(story, patient, name) {
    const section = story.sender('RIS').habits.section
    super(story, patient, { application: 'RIS', prefix: 'SCAN', section, name })
  }

  read(status, impression = lesion(this.story, 'scan')) {
    this.content = impression
    return this.issue(status)
  }

  correct() {
    this.rewrite(() => (this.content = lesion(this.story, 'scan')))
    return this.issue('C')
  }

  lines() {
    return [`finding ${this.filler} ${this.content}`]
  }

  segments(version) {
    const technique = { 2: 'TX', 3: FINDING_CODES.technique, 5: 'Standard protocol.' }
    const impression = { 2: 'TX', 3: FINDING_CODES.impression, 5: `${version.content}.` }
    const values = this.habits.sendsTechnique ? [technique, impression] : [impression]
    return [this.obr(version), ...this.obx(version, values)]
  }
}

/** Its content is the specimens. OBX-4 has their `place`. */
class Biopsy extends WholeReport {
  constructor(story, patient, specimens) {
    const { random } = story
    const name = random.pick(BIOPSIES)
    super(story, patient, { application: 'PATH', prefix: 'CASE', section: 'SP', name })
    this.content = draw(random, SITES, specimens).map((site, place) => ({
      place,
      site,
      diagnosis: lesion(story, 'biopsy'),
    }))
  }

  /** Some pathologists send only the specimen that has changed. */
  rediagnose() {
    const specimen = this.story.random.pick(this.content)
    this.rewrite(() => (specimen.diagnosis = lesion(this.story, 'biopsy')))
    return this.issue('C', this.habits.correctsOneSpecimen ? [specimen] : this.content)
  }

  /** The jars were mixed up: each diagnosis belongs to the other's site. */
  swapSites() {
    const [first, second] = this.content
    ;[first.site, second.site] = [second.site, first.site]
    return this.issue('C')
  }

  renumber() {
    this.content = this.content.toReversed().map((each, place) => ({ ...each, place }))
    return this.issue('F')
  }

  lines() {
    return this.content.map(({ site, diagnosis }) => `finding ${this.filler} ${site} ${diagnosis}`)
  }

  segments(version) {
    const { labels, sitesFirst, sendsMargins } = this.habits
    const groups = version.content.map(({ place, site, diagnosis }) => {
      const texts = [`${diagnosis}.`, ...(sendsMargins ? ['The margins were examined.'] : [])]
      return [
        { 2: 'ST', 3: FINDING_CODES.site, 4: labels[place], 5: site },
        ...texts.map((text) => ({
          2: 'TX',
          3: FINDING_CODES.diagnosis,
          4: labels[place],
          5: text,
        })),
      ]
    })
    const values = sitesFirst
      ? [...groups.map(([site]) => site), ...groups.flatMap((group) => group.slice(1))]
      : groups.flat()
    return [this.obr(version), ...this.obx(version, values)]
  }
}

/** Sends each step's message. The ordering system may forward the report after any of them. */
export function* reportInTurn(report, ...steps) {
  const { story } = report
  for (const step of steps) {
    yield story.send(step(report))
    if (story.random.chance(0.2)) yield story.send(report.forward())
  }
}

/** The first study finds something, and the later one may be of the same kind. */
const scans = (...steps) =>
  function* (story, patient) {
    const { random } = story
    const first = new Scan(story, patient, random.pick(SCANS))
    yield story.send(first.read('F'))
    const later = new Scan(story, patient, random.pick(SCANS))
    yield story.send(later.read('F', random.chance(0.5) ? NORMAL : undefined))
    yield* reportInTurn(random.pick([first, later]), ...steps)
  }

const biopsy = (status, ...steps) =>
  function* (story, patient) {
    const report = new Biopsy(story, patient, 2 + story.random.below(2))
    yield* reportInTurn(report, () => report.issue(status), ...steps)
  }

export const FINDINGS = {
  'later scan': scans(),
  'corrected impression': scans((scan) => scan.correct()),
  'cancelled scan': scans((scan) => scan.issue('X')),
  *'scans of one sitting'(story, patient) {
    const all = draw(story.random, SCANS, 3).map((name) => new Scan(story, patient, name))
    for (const scan of all) scan.taken = all[0].taken
    yield story.send(all[0].read('P'))
    for (const scan of all) yield story.send(scan.read('F'))
  },
  *'later biopsy'(story, patient) {
    yield story.send(new Biopsy(story, patient, 1).issue('F'))
    story.send(new Biopsy(story, patient, 1).issue('F'))
  },
  'several specimens': biopsy('F'),
  'corrected diagnosis': biopsy('F', (report) => report.rediagnose()),
  'specimens mixed up': biopsy('F', (report) => report.swapSites()),
  'specimens renumbered': biopsy('P', (report) => report.renumber()),
}

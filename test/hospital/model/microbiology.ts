// Episodes of microbiology. A susceptibility is true only of the organism on which it was measured.
import { draw, localCode, reportInTurn, WholeReport } from './findings.ts'

export const CULTURES = ['CSF culture', 'Sputum culture', 'Blood culture', 'Tissue culture']
export const STAINS = ['Gram negative diplococci', 'Gram positive cocci', 'No organisms seen']
export const ORGANISMS = [
  'Escherichia coli',
  'Pseudomonas aeruginosa',
  'Enterococcus faecalis',
  'Enterococcus faecium',
  'Klebsiella pneumoniae',
  'Staphylococcus aureus',
]
export const ANTIBIOTICS = ['Meropenem', 'Nitrofurantoin', 'Gentamicin', 'Linezolid', 'Amikacin']
export const VERDICTS = { S: 'Susceptible', R: 'Resistant' }
export const CULTURE_CODES = {
  stain: '664-3^Gram stain^LN',
  organism: '11475-1^Microorganism identified^LN',
  antibiotic: 'ABX^Antibiotic^L',
  verdict: 'INT^Interpretation^L',
}

const ownCode = ([drug, verdict]) => ({ 2: 'ST', 3: localCode(drug), 5: verdict, 8: verdict })

/** For each habit, the OBX fields that follow the organism with this number. */
const BELOW_ORGANISM = {
  'sub-id': (tests, number) => tests.map((test) => ({ ...ownCode(test), 4: number })),
  'drug as value': (tests, number) =>
    tests.flatMap(([drug, verdict], i) =>
      [
        { 3: CULTURE_CODES.antibiotic, 5: localCode(drug) },
        { 3: CULTURE_CODES.verdict, 5: `${verdict}^${VERDICTS[verdict]}^L` },
      ].map((fields) => ({ ...fields, 2: 'CE', 4: `${number}.${i + 1}` })),
    ),
  'child order': () => [],
}

/** An isolate's number is its place in the list. Its `panel` is the number of its child order. */
class Culture extends WholeReport {
  constructor(story, patient, name = story.random.pick(CULTURES)) {
    super(story, patient, { application: 'LAB', prefix: 'CULT', section: 'MB', name })
    this.unseen = draw(story.random, ORGANISMS, 3)
    this.content = { isolates: [] }
  }

  stain(finding = this.story.random.pick(STAINS)) {
    this.content.stain = finding
    return this
  }

  /** The new isolate becomes the first. */
  grow(drugs = 3) {
    const isolate = { organism: this.unseen.pop(), panel: this.story.id('PANEL') }
    this.content.isolates.unshift({ ...isolate, tests: this.#test(drugs) })
    return this
  }

  /** An isolate turns out to be another organism, and is tested anew with fewer drugs, or none. */
  reidentify() {
    const { random } = this.story
    const isolate = random.pick(this.content.isolates)
    isolate.organism = this.unseen.pop()
    isolate.tests = this.#test(random.below(3))
    return this
  }

  retest() {
    const { random } = this.story
    const test = random.pick(random.pick(this.content.isolates).tests)
    test[1] = test[1] === 'S' ? 'R' : 'S'
    return this
  }

  #test(drugs) {
    const { random } = this.story
    return draw(random, ANTIBIOTICS, drugs).map((drug) => [drug, random.pick(['S', 'R'])])
  }

  lines() {
    const { stain, isolates } = this.content
    return [
      ...(stain ? [`finding ${this.filler} ${stain}`] : []),
      ...isolates.flatMap(({ organism, tests }) => [
        `isolate ${this.filler} ${organism}`,
        ...tests.map((test) => `susceptibility ${this.filler} ${organism} ${test.join(' ')}`),
      ]),
    ]
  }

  segments(version) {
    const { stain, isolates } = version.content
    const style = this.habits.susceptibilities
    const values = isolates.flatMap(({ organism, tests }, i) => [
      { 2: 'CWE', 3: CULTURE_CODES.organism, 4: i + 1, 5: localCode(organism) },
      ...BELOW_ORGANISM[style](tests, i + 1),
    ])
    if (stain) values.unshift({ 2: 'TX', 3: CULTURE_CODES.stain, 5: stain })
    const children = style === 'child order' ? isolates : []
    return [
      this.obr(version),
      ...this.obx(version, values),
      ...children.flatMap((isolate, i) => this.#childOrder(version, isolate, i + 1)),
    ]
  }

  #childOrder(version, { organism, panel, tests }, number) {
    if (tests.length === 0) return []
    const parent = [CULTURE_CODES.organism.replaceAll('^', '&'), number]
    if (this.habits.namesParent) parent.push(organism)
    const obr = this.obr(version, {
      1: number + 1,
      3: `${panel}^LAB`,
      4: '29576-6^Susceptibility^LN',
      26: parent.join('^'),
      29: `^${this.filler}&LAB`,
    })
    return [obr, ...this.obx(version, tests.map(ownCode))]
  }
}

const culture = (...steps) =>
  function* (story, patient) {
    yield* reportInTurn(new Culture(story, patient), ...steps)
  }

export const MICROBIOLOGY = {
  *'later stain'(story, patient) {
    const [first, later] = draw(story.random, CULTURES, 2)
    yield story.send(new Culture(story, patient, first).stain(STAINS[0]).issue('F'))
    story.send(new Culture(story, patient, later).stain(STAINS.at(-1)).issue('F'))
  },
  'stain, then growth': culture(
    (report) => report.stain().issue('P'),
    (report) => report.grow().grow().issue('F'),
  ),
  'isolates renumbered': culture(
    (report) => report.grow().issue('P'),
    (report) => report.grow(2).issue('F'),
  ),
  'organism corrected': culture(
    (report) => report.grow().issue('F'),
    (report) => report.reidentify().issue('C'),
  ),
  'one of two organisms corrected': culture(
    (report) => report.grow().grow().issue('F'),
    (report) => report.reidentify().issue('C'),
  ),
  'susceptibility corrected': culture(
    (report) => report.grow().grow().issue('F'),
    (report) => report.retest().issue('C'),
  ),
}

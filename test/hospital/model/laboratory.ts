// Episodes that show the laboratory's habits, and the ordering system's copies of its reports.
import { iso, segment, stamp } from './hl7.ts'
import { Order } from './orders.ts'
import { Report } from './results.ts'

const CELLS = {
  code: '58410-2^Blood count^LN',
  tests: [
    { code: '6690-2^Leukocytes^LN', unit: '10^9/L', range: [4, 11], note: 'Checked on a smear' },
    { code: '789-8^Erythrocytes^LN', unit: 'x10^12/L', range: [4.2, 5.9] },
  ],
}
const WOUND = { code: '6462-6^Wound culture^LN', tests: [{ code: '6462-6^Wound culture^LN' }] }

/** The ordering system passes on the report as it has it, under the laboratory's number. */
const forwarded = (status, change) =>
  function* (story, patient) {
    const report = new Report(story, patient)
    yield story.send(report.measure(status))
    const steps = [() => change(report), () => report.copyFrom('EHR')]
    if (story.random.chance(0.3)) steps.reverse()
    for (const step of steps) yield story.send(step())
  }

export const LABORATORY = {
  'copy of a preliminary result': forwarded('P', (report) => report.measure('F')),
  'copy of a corrected result': forwarded('F', (report) => report.correct()),
  'copy of a withdrawn result': forwarded('F', (report) => report.withdrawOne()),
  'copy of a cancelled report': forwarded('F', (report) => report.cancel()),
  *'result quoted in an order'(story, patient) {
    const report = new Report(story, patient)
    story.send(report.measure('F'))
    if (story.random.chance(0.5)) yield story.send(report.correct())
    const quotes = report.copyFrom('EHR').text.match(/^OBX.*/gm)
    new Order(new Report(story, patient)).becomes('active').ask('NW', quotes)
  },
  *'carets in units, and a comment'(story, patient) {
    const report = new Report(story, patient, CELLS)
    yield story.send(report.measure('F'))
    story.send(report.correct())
  },
  *'catch-all code'(story, patient) {
    const { catchAll } = story.sender('LAB').habits
    const tests = ['Copper', 'Zinc'].map((name) => ({
      code: `${catchAll}^${name}^L`,
      unit: 'ug/dL',
      range: [70, 140],
      position: 1,
    }))
    const report = new Report(story, patient, { code: 'SEND^Referred tests^L', tests })
    for (const result of report.results) yield story.send(report.measure('F', [result]))
    story.send(report.measure('C', [story.random.pick(report.results)]))
  },
  *'cancelled culture with a susceptibility'(story, patient) {
    const culture = new Report(story, patient, WOUND)
    const { filler, taken } = culture
    yield story.send(culture.measure('F'))
    const child = story.id('LAB')
    const obr = segment('OBR', {
      1: 1,
      3: `${child}^LAB`,
      4: '29576-6^Susceptibility^LN',
      7: stamp(taken),
      22: stamp(story.tick()),
      25: 'F',
      26: WOUND.code.replaceAll('^', '&'),
      29: `^${filler}&LAB`,
    })
    const obx = segment('OBX', { 1: 1, 2: 'ST', 3: '18864-9^Ampicillin^LN', 5: 'R', 11: 'F' })
    const pv1 = story.sender('LAB').pv1(culture.visit)
    yield story.send(story.from('LAB', patient, 'ORU^R01', pv1, obr, obx))
    patient.facts.set(child, `report ${child} withdrawn []`)
    patient.facts.set(obr, `result 18864-9 ${iso(taken)} withdrawn`)
    story.send(culture.cancel())
  },
}

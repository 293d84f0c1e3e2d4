// Goal: what holds for a whole list is said once, above it, and no line loses anything else.
import * as fc from 'fast-check'
import t from 'tap'
import { summaryPage } from '../../cli/support/text/summary-page.ts'
import { ipsOf, summarize, withCommonRemark } from '../../client/summary/index.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const OPTIONS = { nowMs: Date.parse('2026-03-01') }
const NAMES = ['Ramipril', 'Metformin', 'Digoxin', 'Allopurinol']

const entriesOf = (drugs) =>
  drugs.map(({ status = 'unknown', dose, dateAsserted = '2026-01-05' }, at) => ({
    source: 'City',
    record: String(at),
    json: {
      resourceType: 'MedicationStatement',
      status,
      dateAsserted,
      medicationCodeableConcept: { text: NAMES[at] },
      ...(dose && { dosage: [{ text: dose }] }),
    },
  }))
const countIn = (words, phrase) => words.split(phrase).length - 1

t.test('the page and the IPS say it once', async (t) => {
  const entries = entriesOf([{}, {}, {}])
  const [composition] = ipsOf(entries, OPTIONS).entry
  const narrative = composition.resource.section.map(({ text }) => text.div).join()
  for (const words of [summaryPage(summarize(entries, OPTIONS)), narrative]) {
    t.match(words, /For all of these: Status not known; no dosage recorded.*Digoxin/s)
    t.equal(countIn(words, 'Status not known'), 1)
    t.equal(countIn(words, 'no dosage recorded'), 1)
  }
})

t.test(`each line and the remark together say what the line said (seed ${SEED})`, async (t) => {
  const drug = fc.record({
    status: fc.constantFrom('unknown', 'active', 'on-hold'),
    dose: fc.constantFrom('', '5 mg daily'),
    dateAsserted: fc.constantFrom('2026-01-05', '2026-01-06'),
  })
  const lists = await fc.sample(fc.array(drug, { minLength: 1, maxLength: 4 }), {
    seed: SEED,
    numRuns: 60,
  })
  const phrasesIn = (words) => words.replace(/\.$/, '').split(/[;:,] /)
  for (const drugs of lists) {
    const { medicines } = summarize(entriesOf(drugs), OPTIONS)
    const { remark, lines } = withCommonRemark(medicines)
    const common = remark ? phrasesIn(remark).slice(1) : []
    t.strictSame(
      lines.map((line) => [...phrasesIn(line.text), ...common].toSorted()),
      medicines.map((line) => phrasesIn(line.text).toSorted()),
    )
    const isDoseExplained = common.includes('no dosage recorded')
    t.ok(lines.every(({ dosage }) => (dosage === '') === isDoseExplained))
  }
})

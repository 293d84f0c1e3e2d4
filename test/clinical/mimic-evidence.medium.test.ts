// Goal: the chosen records give the summary of the whole chart, for the patients of the MIMIC-IV demo.
import t from 'tap'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { readMimicCharts } from '../helpers/mimic-charts.ts'
import { bySize } from '../helpers/runner/size.ts'
import { compareChoice, entriesOf } from '../helpers/summary-choice.ts'

const MIMIC = corpusPath('mimic')
const HOUR_MS = 3_600_000
const SHARED = /^(?:Patient|Medication|Encounter|Specimen)$/

/** Gives her visits to two hospitals in turn. Each has all that its records may cite. */
function splitByVisit(chart) {
  const visits = chart
    .filter(({ resourceType }) => resourceType === 'Encounter')
    .map(({ id }) => id)
  const sideOf = ({ encounter, context }) =>
    Math.max(0, visits.indexOf((encounter ?? context)?.reference.split('/')[1])) % 2
  return ['City', 'Lake'].flatMap((source, side) =>
    entriesOf(
      chart.filter((each) => SHARED.test(each.resourceType) || sideOf(each) === side),
      source,
    ),
  )
}

t.test(
  'whole, and split between two hospitals',
  { skip: !MIMIC && CORPUS_ABSENT, timeout: 0 },
  async (t) => {
    const charts = readMimicCharts(MIMIC).sort((a, b) => a.length - b.length)
    const total = { records: 0, chosen: 0, widened: 0 }
    for (const [at, chart] of charts.entries()) {
      if (bySize({ usual: ![0, 10, 20].includes(at), full: false })) continue
      const ends = chart.flatMap(({ period }) => (period?.end ? Date.parse(period.end) : []))
      // She is read just after her last visit, when its doses still count, or a year later.
      const nowMs = Math.max(...ends) + (at % 3 === 0 ? 365 * 24 : 2) * HOUR_MS
      const whole = compareChoice(entriesOf(chart), nowMs)
      const split = compareChoice(splitByVisit(chart), nowMs)
      t.same([whole.difference, split.difference], [undefined, undefined], `chart ${at}`)
      total.records += chart.length
      total.chosen += whole.chosen
      total.widened += whole.widened + split.widened
    }
    t.comment(total)
    t.equal(total.widened, 0, 'no choice was widened')
  },
)

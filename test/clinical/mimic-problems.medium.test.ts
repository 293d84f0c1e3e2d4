// Goal: the problems of every patient of the MIMIC-IV demo have her gravest conditions, and no false one.
// The truth comes from the published wording of each diagnosis. The product goes by its ICD code.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { summarize } from '../../client/summary/index.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { falseClaims, vanished } from './diagnosis-truth.ts'

const MIMIC = corpusPath('mimic')
const DAY_MS = 86_400_000
/** Wordings that must be among the problems, and for how many days after their visit. Model-labelled. */
const GRAVE = [
  [/^dependence on renal dialysis|^renal dialysis status|^end stage renal/i, 700],
  [/^(?!awaiting).*transplant status|replaced by transplant/i, Infinity],
  [/^(?:type [12] )?diabetes (?:mellitus|with)/i, Infinity],
  [/epilepsy/i, Infinity],
  [/immunodeficiency virus/i, Infinity],
  [/(?<!without )heart failure/i, 700],
  [/cirrhosis/i, 700],
  [/^(?:secondary )?malignant neoplasm|leukemia.*not having achieved/i, 90],
  [
    /^cardiac arrest|with cerebral infarction|^cerebral infarction|stemi\)|^subendocardial infarction, initial/i,
    170,
  ],
  [
    /^(?:other )?pulmonary embolism|^(?:traumatic )?(?:intracerebral|subdural|subarachnoid) hemorrhage/i,
    170,
  ],
  [/^(?:severe )?sepsis|septicemia|^septic shock/i, 170],
]
/** Wordings that must be among the problems or the past illnesses, however old they are. */
const NEVER_FORGOTTEN =
  /^(?:personal history of (?:other )?)?malignant neoplasm|leukemia|absence of (?:kidney|intestine)|methicillin resistant|resistance to vancomycin|bariatric surgery status/i
const NO_PROBLEM = /awaiting|history of|hx of|screening|^old |gestational|in remission|prediabetes/i
const COMPLICATION = /complication|compl |infection|thrombosis|displacement|abnormal reaction/i
/** So many lines of two columns fit on the first printed page, below the heading and the allergies. */
const FIRST_LINES = 12

const idOf = ({ reference }) => reference.split('/')[1]
const wordingOf = ({ code }) => code.coding[0].display
const cites = (line, { id }) => line.records.some(({ record }) => record === id)

function readCharts() {
  const all = readdirSync(MIMIC)
    .filter((name) => /^Mimic(?:Condition|Encounter|Procedure\.)/.test(name))
    .flatMap((name) =>
      String(gunzipSync(readFileSync(join(MIMIC, name))))
        .trim()
        .split('\n'),
    )
    .map((line) => JSON.parse(line))
  return Map.groupBy(all, ({ subject }) => idOf(subject))
}

t.test('all patients', { skip: !MIMIC && CORPUS_ABSENT }, async (t) => {
  const faults = { missing: new Set(), overstated: [], twice: [], implants: [] }
  const untrue = []
  let expected = 0
  for (const [patient, own] of readCharts()) {
    const visits = own.filter(({ resourceType }) => resourceType === 'Encounter')
    const starts = new Map(visits.map(({ id, period }) => [id, Date.parse(period.start)]))
    const nowMs = Math.max(...visits.map(({ period }) => Date.parse(period.end))) + 14 * DAY_MS
    const entries = own.map((json) => ({ json, source: 'MIMIC', record: json.id }))
    const summary = summarize(entries, { nowMs })
    const { problems, pastIllnesses, implants } = summary
    const diagnoses = own.filter(({ resourceType }) => resourceType === 'Condition')
    const coded = diagnoses.map((each) => ({
      wording: wordingOf(each),
      start: visits.find(({ id }) => id === idOf(each.encounter)).period.start,
    }))
    const forgotten = diagnoses
      .filter((each) => NEVER_FORGOTTEN.test(wordingOf(each)))
      .filter((each) => ![...problems, ...pastIllnesses].some((line) => cites(line, each)))
    untrue.push(
      ...falseClaims(summary, coded),
      ...vanished(summary, coded),
      ...forgotten.map(wordingOf),
    )
    const first = problems.slice(0, FIRST_LINES)

    for (const each of diagnoses) {
      const days = (nowMs - starts.get(idOf(each.encounter))) / DAY_MS
      if (!GRAVE.some(([wording, limit]) => wording.test(wordingOf(each)) && days <= limit))
        continue
      expected += 1
      if (!first.some((line) => cites(line, each)))
        faults.missing.add(`${patient} ${wordingOf(each)}`)
    }
    const names = problems.map(({ name }) => name)
    faults.overstated.push(...names.filter((name) => NO_PROBLEM.test(name)))
    for (const state of [
      /^(?:type . )?diabetes mellitus/i,
      /^(?!hypertensive).*heart failure/i,
      /^chronic kidney/i,
    ])
      if (names.filter((name) => state.test(name)).length > 1)
        faults.twice.push(`${patient} ${state}`)
    faults.implants.push(
      ...implants.map(({ name }) => name).filter((name) => COMPLICATION.test(name)),
    )
  }
  t.ok(expected > 200, `${expected} grave diagnoses`)
  t.strictSame(untrue, [], 'each count and date is true, and no diagnosis is lost')
  t.strictSame(faults, { missing: new Set(), overstated: [], twice: [], implants: [] })
})

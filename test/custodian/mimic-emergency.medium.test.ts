// Goal: for the patients of the MIMIC-IV demo, break-glass opens every current medicine and allergy.
// The test finds those in the raw files, with no code of the summary.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { summarize } from '../../client/summary/index.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { labelled, MarkedChart } from '../helpers/worlds/marked-chart.ts'
import { bySize } from '../helpers/runner/size.ts'

t.setTimeout(600_000)

const MIMIC = corpusPath('mimic')
const FILES = bySize({
  usual: /Patient|Condition|Encounter|Statement/,
  full: /Patient|Condition|Encounter|Medication(?:Statement|Request|Mix|\.)/,
})
const idOf = (reference) => reference?.reference?.split('/')[1]
const isHomeMedicine = ({ resourceType }) => resourceType === 'MedicationStatement'
const isAllergy = ({ resourceType, code }) =>
  resourceType === 'Condition' &&
  /allergy (?:status )?to|allergy status/i.test(code.coding[0].display)

/** The names that a reader of these entries sees under medicines and allergies. */
function shownNames(entries, nowMs) {
  const records = entries.map(({ id, content }) => ({
    json: JSON.parse(Buffer.from(content)),
    source: 'BIDMC',
    record: id,
  }))
  const { medicines, allergies } = summarize(records, { nowMs })
  return [...medicines, ...allergies].map(({ name }) => name)
}

t.test(
  'current medicines and allergies open',
  { skip: !MIMIC && CORPUS_ABSENT, timeout: 600_000 },
  async (t) => {
    const all = readdirSync(MIMIC)
      .filter((name) => FILES.test(name))
      .flatMap((name) =>
        gunzipSync(readFileSync(join(MIMIC, name)))
          .toString()
          .trim()
          .split('\n'),
      )
      .map((line) => JSON.parse(line))
    const byId = new Map(all.map((each) => [each.id, each]))
    const charts = Map.groupBy(all, (each) =>
      each.resourceType === 'Patient' ? each.id : idOf(each.subject),
    )
    charts.delete(undefined)
    const faults = { hidden: [], unlisted: [], diagnoses: [] }
    let gaining = 0
    for (const own of [...charts.values()].slice(0, bySize({ usual: 8, full: Infinity }))) {
      const cited = new Set(own)
      for (const { medicationReference, ingredient = [] } of cited)
        for (const each of [
          medicationReference,
          ...ingredient.map(({ itemReference }) => itemReference),
        ])
          if (each) cited.add(byId.get(idOf(each)))
      // The years are shifted into the future, so each patient is read after her last visit.
      const nowMs = Math.max(...own.flatMap(({ period }) => (period ? Date.parse(period.end) : [])))
      const entries = await labelled([...cited])
      const chart = new MarkedChart()
      chart.write(entries)
      if ((await chart.mark({ nowMs })) > 0) gaining++
      const first = new Set(chart.opened(1).map(({ id }) => id))
      const opened = chart.opened(2)
      const second = new Set(opened.map(({ id }) => id))
      for (const { id, confidentiality } of entries) {
        const json = byId.get(id)
        const isOpen = (confidentiality === 'V' ? second : first).has(id)
        const isNeeded = isHomeMedicine(json) || isAllergy(json)
        if (isNeeded && !isOpen) faults.hidden.push(id)
        if (
          !isNeeded &&
          json.resourceType === 'Condition' &&
          confidentiality !== 'N' &&
          second.has(id)
        )
          faults.diagnoses.push(id)
      }
      const shown = shownNames(opened, nowMs)
      faults.unlisted.push(...shownNames(entries, nowMs).filter((name) => !shown.includes(name)))
    }
    t.equal(charts.size, 51)
    t.ok(
      gaining >= bySize({ usual: 1, full: 8 }),
      `${gaining} patients have a current restricted record`,
    )
    t.strictSame(faults.hidden, [], 'every home medicine and allergy opens')
    t.strictSame(faults.unlisted, [], 'the lists lack no name that the whole chart gives')
    t.strictSame(faults.diagnoses, [], 'no other restricted diagnosis opens')
  },
)

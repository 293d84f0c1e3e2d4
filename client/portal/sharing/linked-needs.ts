/** Finds the records that must open too before an original, a file or a drug does. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { historyOf, newestOf, recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../../primitives/calls/charts/chart-log.ts'
import type { Labelled } from '../../../primitives/calls/directives/condition-bits.ts'
import { marksOf } from '../../../primitives/calls/charts/link-tags.ts'
import { citersOf, linkedFold, madeFrom } from '../../../primitives/calls/charts/record-links.ts'
import type { Linked } from '../../../primitives/calls/charts/record-links.ts'
import type { readingUnder } from '../../directives/record-labels.ts'
import { isLive, mergedAmong, openingFor } from '../../links/opening.ts'

export interface JudgedChart {
  readonly chart: Chart
  readonly judge: ReturnType<typeof readingUnder>
}

export interface Needs {
  /** The versions that must open, each with its record's id in hex. */
  readonly versions: readonly { readonly record: string; readonly labels: Labelled }[]
  /** No consent opens one of the records, as with a file that nothing cites. */
  readonly isImpossible: boolean
}

/** The returned function takes the ids, in hex, of records that are to be shared together. */
export function linkedNeeds(accounts: readonly JudgedChart[]): (records: string[]) => Needs {
  const views = accounts.map(({ chart }) => linkedFold(chart))
  const merged = mergedAmong(views)
  const opensIf = (...verdicts: ReturnType<JudgedChart['judge']>[]) =>
    openingFor('other', merged, (each) => {
      const { judge } = accounts[views.indexOf(each.chart)]!
      return isLive(each) && verdicts.includes(judge(each.entry))
    })
  const opens = opensIf('open')
  const opensIfIncluded = opensIf('open', 'closed')
  const canOpen = opensIf('open', 'closed', 'refused')

  return (records) => {
    const needed = new Map<ChartEntry, Linked>()
    const need = ({ chart, entry }: Linked): void => {
      for (const each of [entry, newestOf(entry)]) needed.set(each, { chart, entry: each })
    }
    for (const [at, { chart }] of accounts.entries()) {
      const newest = records.flatMap((record) => historyOf(chart, fromHex(record)).slice(-1))
      for (const entry of newest) if (entry.state === 'live') need({ chart: views[at]!, entry })
    }
    // The iteration also visits what it adds.
    for (const version of needed.values()) {
      if (marksOf(version.entry) === undefined || opens(version)) continue
      for (const made of madeFrom(version, merged)) need(made)
      // One citer is enough, so take one that opens nothing more, if there is one.
      const citers = [...citersOf(version, merged)]
      if (citers.some((each) => needed.has(each.entry) || opens(each))) continue
      const citer = citers.find(opensIfIncluded) ?? citers.find(canOpen)
      if (citer !== undefined) need(citer)
    }
    const all = [...needed.values()]
    return {
      versions: all.map(({ chart, entry }) => ({
        record: toHex(recordIdOf(chart, entry)),
        labels: entry,
      })),
      isImpossible: !all.every(canOpen),
    }
  }
}

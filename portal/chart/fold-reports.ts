/** Chooses the reports that the screen shows before its list is opened. */
import type { Report } from 'stele/summary'

const SHOWN_MAX = 8

const isAbnormal = ({ flags }: Report): boolean => flags.some(({ code }) => code === 'abnormal')

/**
 * Divides reports, which are newest first. The newest of each study goes before any repeat, so that
 * daily chest X-rays do not fold a head CT away. An abnormal report is never folded.
 */
export function foldReports(reports: readonly Report[]): { shown: Report[]; folded: Report[] } {
  const newestByName = new Map(reports.toReversed().map((each) => [each.name, each]))
  const newest = reports.filter((each) => newestByName.get(each.name) === each)
  const preferred = new Set([...new Set([...newest, ...reports])].slice(0, SHOWN_MAX))
  const isShown = (report: Report): boolean => preferred.has(report) || isAbnormal(report)
  return { shown: reports.filter(isShown), folded: reports.filter((each) => !isShown(each)) }
}

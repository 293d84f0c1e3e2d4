/** Warns while the custodian has charts left to link, or to label again, or has format 1 records. */
import { findingsOf, type Finding } from './finding.ts'

const GUIDE = 'docs/reference/operations/older-releases.md#linking-stored-records'
const LABELS_GUIDE = 'docs/reference/records/labelling.md#labelling-again-after-an-upgrade'
const REPACK_GUIDE = 'docs/reference/operations/older-releases.md#repacking-format-1-records'
const FORMAT_ONE_GAUGE = /^stele_custodian_format_one_records(?:\{.*\})? ([1-9]\d*)$/m
const GAUGE = /^stele_custodian_unlinked_charts\{.*state="(\w+)".*\} ([1-9]\d*)$/gm

/** `metrics` is the text that the custodian serves. */
export const checkLinks = (metrics: string): Finding[] => [
  ...checkCharts(metrics),
  ...checkFormatOne(metrics),
]

function checkFormatOne(metrics: string): Finding[] {
  const count = FORMAT_ONE_GAUGE.exec(metrics)?.[1]
  if (count === undefined) return []
  return [
    findingsOf('links').warn(
      `format 1 records that keep their old labels: ${count}; sensitive ones among them may be open`,
      `Run stele record repack --all. See ${REPACK_GUIDE}.`,
    ),
  ]
}

function checkCharts(metrics: string): Finding[] {
  const found = findingsOf('links')
  return [...metrics.matchAll(GAUGE)].map(([, state, count]) => {
    if (state === 'unlabelled')
      return found.warn(
        `charts left to label again: ${count}; some of their sensitive records may still be open`,
        `Keep the custodian running. If the number does not fall, read its log: a chart may wait for the vote for protocol 6. See ${LABELS_GUIDE}.`,
      )
    return state === 'waiting'
      ? found.warn(
          `charts left to link: ${count}; their emergency summaries may be incomplete, and their originals may still show closed records`,
          `Keep the custodian running. See ${GUIDE}.`,
        )
      : found.warn(
          `charts that could not be linked: ${count}`,
          `Run stele custody status, and read the custodian's log. See ${GUIDE}.`,
        )
  })
}

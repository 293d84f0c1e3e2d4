/** Compares FHIR writes with the versions that they replace, which only the custodian can open. */
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import { isClinicalType } from '../../interop/fhir/originals.ts'
import { referencesIn } from '../../interop/fhir/record-references.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { toHex } from '../../primitives/bytes.ts'
import { recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import { shownDigest } from '../charts/news-rule.ts'
import { openChart, type UpdateContext } from './apply-updates.ts'
import { readBodies } from './bodies.ts'
import type { CurrentChart } from './current-chart.ts'

/** The chart's other updates wait behind a comparison, and a write can do without one. */
const PATIENCE_MS = 2_000

export interface Replacement {
  readonly record: Uint8Array
  /** The version that the write replaces. */
  readonly version: number
  /** The `shownDigest` of the write. */
  readonly digest: string
  /** The types that the write cites. A stored `urn:uuid:` does not say which it means. */
  readonly citedTypes: readonly string[]
}

/** For each write, whether it says the same as the version that it replaces. False if that does not open. */
export async function findRestated(
  { run, subject }: UpdateContext,
  writes: readonly Replacement[],
): Promise<boolean[]> {
  const { parts, chart } = await openChart(run, subject)
  const entries = writes.map(({ record, version }) =>
    chart.stored.byId(record).packed.find((each) => each.version === version),
  )
  const bodies = await readBodies(
    parts,
    chart.stored.log,
    entries.filter((each) => each !== undefined),
    parts.client.nowMs() + PATIENCE_MS,
  )
  return writes.map(({ record, digest, citedTypes }, at) => {
    const body = entries[at] && bodies.get(entries[at])
    if (body === undefined) return false
    const stored = parseWithDecimals(body.text) as Resource
    // No other type is ever news, and a writer must not be able to test guesses of the Patient.
    if (!isClinicalType(String(stored['resourceType']))) return false
    if (shownDigest(stored) === digest) return true
    // A file or a message has ids of its own, which the gateway replaces.
    for (const each of referencesIn(stored))
      each.reference = gatewayReference(chart, each.reference, citedTypes)
    return shownDigest({ ...stored, id: toHex(record) }) === digest
  })
}

/** A reference as the gateway writes it, if it names exactly one record of the chart. */
function gatewayReference(
  chart: CurrentChart,
  reference: string,
  citedTypes: readonly string[],
): string {
  const names = new Set<string>()
  for (const type of citedTypes) {
    const name = reference.replace(/^urn:uuid:/, `${type}/`)
    if (!name.startsWith(`${type}/`)) continue
    for (const entry of chart.storedAs(name)) {
      const id =
        type === 'Patient' ? chart.scope.subject : recordIdOf(chart.stored.log.chart, entry)
      names.add(`${type}/${toHex(id)}`)
    }
  }
  return names.size === 1 ? [...names][0]! : reference
}

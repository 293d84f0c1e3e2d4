/**
 * Ties the earlier versions of records to the records that they name (ADR 0145). It destroys
 * nothing and leaves no tombstone, and a later call can lift a limit.
 */
import { chartsCalls } from '../../primitives/calls/charts/charts.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { NAMES_PROTOCOL } from '../../primitives/protocol.ts'
import { call, pass, sourcesOf, type CheckContext } from '../runtime/contract.ts'
import { findNamed, openChart } from './closing.ts'
import { refuse } from './codes.ts'
import { isCustodianOf } from './read.ts'
import { heads, versionLimits } from './tables.ts'

export const limitVersions = call({
  args: chartsCalls.limitVersions,
  check(context, { subject, limits }) {
    if (!isCustodianOf(context, subject, context.caller)) return refuse('NOT_CUSTODIAN')
    if (context.get(heads, subject)?.erased === true) return refuse('CHART_ERASED')
    const records = limits.map(({ record }) => record)
    const found = findNamed(context, subject, records)
    if (typeof found === 'string') return refuse(found)
    const areStored = found.named.every(
      ({ newest }, at) => newest !== undefined && limits[at]!.upTo <= newest.version,
    )
    return areStored ? pass(undefined) : refuse('RECORD_UNKNOWN')
  },
  apply(context, { subject, limits }) {
    for (const { record, upTo, named } of limits)
      context.put(versionLimits, [subject, firstHalf(record)], { upTo, named })
  },
})

/** Whether a record's newest version is live and has a limit, so that one without names is due. */
export function replacesLimited(
  context: CheckContext,
  subject: Uint8Array,
  key: Uint8Array,
): boolean {
  if (sourcesOf(context).protocol < NAMES_PROTOCOL) return false
  const limit = context.get(versionLimits, subject, key)
  if (limit === undefined) return false
  const newest = openChart(context, subject).byKey(key)?.newest
  return newest?.version === limit.upTo && newest.state === 'live'
}

/**
 * Reads facts about charts from the ledger, with proofs: where a record is, and when it was stored.
 * Every institution may read them. A caller learns them only for records that the ledger has opened
 * to that caller.
 */
import { LRUCache } from 'lru-cache'
import { entriesUpTo } from '../../primitives/collections/cache-limit.ts'
import { getStateProof } from '../../client/actions/get-state-proof.ts'
import { getStateProofs } from '../../client/actions/get-state-proofs.ts'
import { provenAccount } from '../../client/charts/sources.ts'
import { concatBytes, fromHex, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { chartHead, foldChart, historyOf } from '../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import { visibleHeights } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartHead } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { consentTerms } from '../../primitives/calls/consent.ts'
import { directiveRow } from '../../primitives/calls/directives/directives.ts'
import { secondHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { decode, fixedBytes, oneOf, struct, u32, u64 } from '../../primitives/codec.ts'
import { stateKeyOf } from '../../primitives/state-key.ts'
import type { GatewayContext } from '../core/context.ts'

/** Tables of the `charts` contract (contracts/charts/README.md). */
const CHART_HEADS_TABLE = Uint8Array.of(7, 1)
const CHART_LOG_TABLE = Uint8Array.of(7, 2)
const CHART_PREFIXES_TABLE = Uint8Array.of(7, 6)
/** A table of the `consent` contract. */
const DIRECTIVES_TABLE = Uint8Array.of(3, 7)
const grantRow = struct({
  patient: fixedBytes(32),
  state: oneOf('live', 'revoked'),
  version: u32,
  sinceHeight: u64,
  sinceMs: u64,
  terms: consentTerms,
})
const formatOneRecordRow = struct({ subject: fixedBytes(32), latest: u32, current: u32 })

async function provenValue(
  context: GatewayContext,
  key: Uint8Array,
): Promise<Uint8Array | undefined> {
  return (await getStateProof(context.institution.client, { key }, { signal: context.signal }))
    .value
}

/** Proven facts that never change. Keys and accounts are in hex. */
class FactCache {
  readonly subjects = new LRUCache<string, string>(entriesUpTo(20_000))
  readonly enrollers = new LRUCache<string, number>(entriesUpTo(20_000))
}

/** The member that enrolled an account that exists. */
export async function enrollerOf(context: GatewayContext, account: Uint8Array): Promise<number> {
  const { enrollers } = context.service(FactCache)
  const { institution, signal } = context
  const member =
    enrollers.get(toHex(account)) ??
    (await provenAccount(institution.client, account, { signal })).member
  enrollers.set(toHex(account), member)
  return member
}

/** Finds the chart whose account starts with these 16 bytes, in which its records' ids end. */
export async function subjectOfPrefix(
  context: GatewayContext,
  prefix: Uint8Array,
): Promise<Uint8Array | undefined> {
  const { subjects } = context.service(FactCache)
  const cachedSubject = subjects.get(toHex(prefix))
  if (cachedSubject !== undefined) return fromHex(cachedSubject)
  const value = await provenValue(context, concatBytes(CHART_PREFIXES_TABLE, prefix))
  const subject = value && decode(fixedBytes(32), value)
  if (subject !== undefined) subjects.set(toHex(prefix), toHex(subject))
  return subject
}

/**
 * Finds the account whose chart holds a record. The id of a record that began in format 1 does not
 * end in its chart's prefix.
 */
export async function subjectOfRecord(
  context: GatewayContext,
  record: Uint8Array,
): Promise<Uint8Array | undefined> {
  const subject = await subjectOfPrefix(context, secondHalf(record))
  if (subject !== undefined) return subject
  const formatOneRow = await provenValue(context, stateKeyOf({ kind: 'record', id: record }))
  return formatOneRow && decode(formatOneRecordRow, formatOneRow).subject
}

/** Finds the patient of a Consent, which on the ledger is either a grant or a directive. */
export async function patientOfConsent(
  context: GatewayContext,
  id: Uint8Array,
): Promise<Uint8Array | undefined> {
  const [grant, directive] = await Promise.all([
    provenValue(context, stateKeyOf({ kind: 'consent', id })),
    provenValue(context, concatBytes(DIRECTIVES_TABLE, id)),
  ])
  if (grant) return decode(grantRow, grant).patient
  if (directive) return decode(directiveRow, directive).patient
  return undefined
}

/** Fetches the head of a chart's log. Undefined if the account has no log. */
export async function fetchChartHead(
  context: GatewayContext,
  subject: Uint8Array,
): Promise<ChartHead | undefined> {
  const value = await provenValue(context, concatBytes(CHART_HEADS_TABLE, subject))
  return value && decode(chartHead, value)
}

/** Fetches a chart's whole log, and folds it into the chart's state. */
export async function provenLog(
  context: GatewayContext,
  subject: Uint8Array,
): Promise<{ readonly rows: readonly ChartRow[]; readonly chart: Chart }> {
  const length = (await fetchChartHead(context, subject))?.revision ?? 0
  const keys = Array.from({ length }, (_, at) =>
    concatBytes(CHART_LOG_TABLE, subject, u32Bytes(at)),
  )
  const byKey = new Map<string, ChartRow>()
  const decodeRow = (key: Uint8Array, value: Uint8Array | undefined): void => {
    if (value !== undefined) byKey.set(toHex(key), decode(chartRow, value))
  }
  await getStateProofs(context.institution.client, keys, decodeRow, { signal: context.signal })
  // A second node may be behind the first, and lack the last rows, so the log ends at the first
  // gap.
  const end = keys.findIndex((key) => !byKey.has(toHex(key)))
  const rows = keys.slice(0, end < 0 ? length : end).map((key) => byKey.get(toHex(key))!)
  return { rows, chart: foldChart(subject, rows) }
}

/** The block time at which a packed version became visible. Undefined if the log lacks it. */
export type VersionTimes = (record: Uint8Array, version: number) => number | undefined

/** Fetches a chart's log, and returns a function that looks up the time of each version. */
export async function versionTimes(
  context: GatewayContext,
  subject: Uint8Array,
): Promise<VersionTimes> {
  const { rows, chart } = await provenLog(context, subject)
  const timeAt = new Map(rows.map(({ height, timeMs }) => [height, Number(timeMs)]))
  const times = visibleHeights(rows).map((height) => timeAt.get(height))
  return (record, version) => {
    const entry = historyOf(chart, record).find((each) => each.version === version)
    return entry && times[entry.position]
  }
}

/** Adds names, roles, the records opened and a sentence to the entries of an audit trail. */
import { forEachBounded } from '../../../primitives/bounded.ts'
import { bytesToText, equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { WHOLE_CHART } from '../../../primitives/calls/charts/chart-requests.ts'
import {
  originsBySlot,
  originsKey,
  originsRow,
} from '../../../primitives/calls/charts/compactions.ts'
import { decode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { RpcRecordVersion } from '../../../primitives/rpc-types.ts'
import { attemptInto } from '../../audit/attempt.ts'
import type { Attempt, AuditGap } from '../../audit/attempt.ts'
import { OpenedRecords } from '../../audit/opened-records.ts'
import type { AuditRecord, Origins } from '../../audit/opened-records.ts'
import { loadRequesters } from '../../audit/requesters.ts'
import type { Requester } from '../../audit/requesters.ts'
import { auditSentence } from '../../audit/sentence.ts'
import { followChartLog } from '../../charts/log-cache.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { provenValues } from '../../proven-rows.ts'
import type { AuditEntry } from '../list-audit.ts'
import { listRecordHistory } from '../list-records.ts'

export type { AuditGap, AuditRecord, Requester }

export interface DescribedEntry extends AuditEntry {
  /** Null if the account could not be proven. */
  readonly requester: Requester | null
  /** How many records the decision opened. Null if the node pruned its block and does not say. */
  readonly count: number | null
  /** Fewer than `count` only if a node did not supply their labels. */
  readonly records: readonly AuditRecord[]
  /** "Dr Rao, physician at Lakeside Clinic, read 71 records (52 test results, …) for treatment." */
  readonly sentence: string
}

export interface DescribeOptions extends SignedOptions {
  /** The patient's tag key. Without it, records show their class and level instead of their type. */
  readonly tagKey?: Uint8Array | undefined
}

const HISTORIES_AT_ONCE = 4

/**
 * Describes entries from `listAudit` or `verifyAuditEntry`, without a new access request. A failed
 * lookup never hides an entry: the entry says less, and `gaps` says why.
 */
export async function describeAudit(
  client: Client,
  entries: readonly AuditEntry[],
  { tagKey, ...options }: DescribeOptions = {},
): Promise<{ readonly entries: DescribedEntry[]; readonly gaps: readonly AuditGap[] }> {
  const viewer = client.signer(options.account).id
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, options.signal)
  const accounts = entries.map(({ decision }) => decision.requester)
  const permits = entries.filter(({ decision }) => decision.decision === 'permit')
  const bySubject = Map.groupBy(permits, ({ decision }) => toHex(decision.subject))
  const [requesterAt, found] = await Promise.all([
    attempt('requesters', () => loadRequesters(client, accounts, attempt, options)),
    Promise.all(
      [...bySubject.values()].map((each) => findRecords(client, each, tagKey, attempt, options)),
    ),
  ])
  const recordsOf = new Map(found.flat())
  const described = entries.map((entry) => {
    const facts = {
      ...entry,
      requester: requesterAt?.(entry.decision.requester, entry.timeMs) ?? null,
      count: countOf(entry),
      records: recordsOf.get(entry) ?? [],
    }
    return { ...facts, sentence: auditSentence(facts, viewer) }
  })
  return { entries: described, gaps }
}

function countOf({ decision, opened }: AuditEntry): number | null {
  if (decision.decision === 'deny') return 0
  if (opened !== undefined) return opened.packs.reduce((sum, { slots }) => sum + slots.length, 0)
  return equalBytes(decision.record, WHOLE_CHART) ? null : 1
}

/** For permits about one subject: the new rows of its log, its compacted packs, and each format 1 record. */
async function findRecords(
  client: Client,
  permits: readonly AuditEntry[],
  tagKey: Uint8Array | undefined,
  attempt: Attempt,
  options: SignedOptions,
): Promise<[AuditEntry, AuditRecord[]][]> {
  const { subject } = permits[0]!.decision
  const isOwn = equalBytes(subject, client.signer(options.account).id)
  // A representative whom a refusal names may not see the labels of the records, and gets counts only.
  const unlessClosed = (error: unknown): undefined => {
    if (isOwn || errorCode(error) !== 'RPC_NOT_FOUND') throw error
  }
  const log = permits.some(({ opened }) => opened !== undefined)
    ? await attempt('records', () => followChartLog(client, subject, options).catch(unlessClosed))
    : undefined
  const singles = permits.filter((entry) => entry.opened === undefined && countOf(entry) === 1)
  const ids = new Set(singles.map(({ decision }) => toHex(decision.record)))
  const histories = new Map<string, RpcRecordVersion[] | undefined>()
  await forEachBounded([...ids], HISTORIES_AT_ONCE, async (id) => {
    histories.set(
      id,
      await attempt('records', () =>
        listRecordHistory(client, fromHex(id), options).catch(unlessClosed),
      ),
    )
  })
  const records = new OpenedRecords(subject, log, tagKey)
  const compacted = permits
    .flatMap(({ opened }) => opened?.packs.map(({ pack }) => pack) ?? [])
    .filter((pack) => records.isCompacted(pack))
  const origins =
    compacted.length > 0
      ? await attempt('records', () => provenOrigins(client, compacted, options))
      : undefined
  return permits.map((entry) => [
    entry,
    entry.opened === undefined
      ? records.single(entry.decision, histories.get(toHex(entry.decision.record)) ?? [])
      : records.packed(entry.opened, entry.height, origins),
  ])
}

async function provenOrigins(
  client: Client,
  packs: readonly Uint8Array[],
  options: SignedOptions,
): Promise<Origins> {
  const distinct = new Map(packs.map((pack) => [bytesToText(pack), originsKey(pack)]))
  const valueOf = await provenValues(client, [...distinct.values()], options)
  return new Map(
    [...distinct].flatMap(([name, key]) => {
      const value = valueOf(key)
      return value === undefined ? [] : [[name, originsBySlot(decode(originsRow, value))]]
    }),
  )
}

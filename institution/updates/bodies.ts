/** Opens stored resources with the custodian's keys, and keeps those last read or written in memory. */
import { LRUCache } from 'lru-cache'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { rethrowUnlessBeforeUpgrade } from '../core/before-upgrade.ts'
import { readEntries, type ReadParts } from '../charts/read-entries.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import {
  flagsOf,
  placeNumberOf,
  recordIdOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { updatePending, type StoredRecord } from '../writes/chart-writes.ts'
import { retry } from '../core/retry.ts'

export interface Body {
  readonly text: string
  readonly fullUrl: string | undefined
}

/** What reading needs. Only the custodian has `packs`. */
export type BodyParts = Pick<ReadParts, 'client'> & Partial<Pick<ReadParts, 'packs'>>

type Version = Omit<StoredRecord, 'height'>

/** The time limit is how long an erased resource can stay in memory, unused. */
const cache = new LRUCache<string, Body>({
  maxSize: 32 * 1024 * 1024,
  sizeCalculation: ({ text }) => text.length + 512,
  ttl: 5 * 60_000,
  ttlAutopurge: true,
})

/**
 * Keys a version by its transaction too. A ledger that was recovered may give a version's number to
 * other content.
 */
const keyOf = (subject: Uint8Array, { record, version, transaction }: Version): string =>
  `${toHex(subject)} ${toHex(transaction)} ${toHex(record)} ${version}`

export function cacheBody(subject: Uint8Array, version: Version, body: Body): void {
  cache.set(keyOf(subject, version), body)
}

const OPENING_BRACE = 0x7b

/**
 * Reads the JSON text of each entry, from memory or from its pack. Leaves out what is withdrawn or
 * erased, what is no resource, what is lost, and what has no key here. Throws
 * `IMPORT_UPDATE_PENDING` if a pack is out of reach: a merge without it would lose data. A failed
 * read is repeated until `deadline`, or for as long as any step of an import.
 */
export async function readBodies(
  { client, packs }: BodyParts,
  { chart, rows, lost }: ChartLog,
  entries: readonly ChartEntry[],
  deadline?: number,
): Promise<Map<ChartEntry, Body>> {
  const versionOf = (entry: ChartEntry): Version => ({
    record: recordIdOf(chart, entry),
    version: entry.version,
    transaction: rows[entry.position]!.transaction,
  })
  const isLost = (entry: ChartEntry): boolean => lost?.has(placeNumberOf(entry)) === true
  const bodies = new Map<ChartEntry, Body>()
  const missing = new Set<ChartEntry>()
  for (const entry of entries) {
    if (entry.state !== 'live' || isInternal(flagsOf(entry))) continue
    // A copy in memory would make a lost record look stored, so it is dropped.
    if (isLost(entry)) cache.delete(keyOf(chart.subject, versionOf(entry)))
    const body = cache.get(keyOf(chart.subject, versionOf(entry)), { updateAgeOnGet: true })
    if (body === undefined) missing.add(entry)
    else bodies.set(entry, body)
  }
  if (packs === undefined || missing.size === 0) return bodies
  // The log is the node's word, and could pass another patient's pack off as this one's. So only
  // keys that the custodian keeps for this patient are used.
  const getIntact = async (pack: Uint8Array) => {
    const keys = await packs.getIntact(pack)
    return keys && equalBytes(keys.subject, chart.subject) ? keys : undefined
  }
  const readMissing = async (): Promise<void> => {
    const parts = { client, packs: { getIntact }, signal: new AbortController().signal }
    for await (const { entry, descriptor, bytes } of readEntries(parts, [...missing])) {
      missing.delete(entry)
      const text = bytes?.[0] === OPENING_BRACE ? Buffer.from(bytes).toString() : ''
      if (!text.includes('"resourceType"')) continue
      bodies.set(entry, { text, fullUrl: descriptor.fullUrl })
      cacheBody(chart.subject, versionOf(entry), bodies.get(entry)!)
    }
  }
  await retry(client, readMissing, deadline)
  const unread = [...missing].filter((entry) => !isLost(entry))
  await requireNoneOutOfReach(client, packs, unread)
  return bodies
}

/**
 * Throws if an unread entry could be read later, because its key is here or its nodes are only
 * away.
 */
async function requireNoneOutOfReach(
  client: BodyParts['client'],
  packs: ReadParts['packs'],
  unread: readonly ChartEntry[],
): Promise<void> {
  for (const [{ pack }, list] of Map.groupBy(unread, (entry) => entry.pack)) {
    const slotsWithKey = new Set((await packs.getIntact(pack))?.entries.map(({ slot }) => slot))
    if (list.some(({ slot }) => slotsWithKey.has(slot)) || (await awaitsNodes(client, pack)))
      throw updatePending('a record is out of reach')
  }
}

/** Whether a pack opens only with nodes that are away. A node of an earlier release cannot tell. */
async function awaitsNodes(client: BodyParts['client'], pack: Uint8Array): Promise<boolean> {
  const found = await client
    .callSigned('custody_damage', { pack: toHex(pack) })
    .catch(rethrowUnlessBeforeUpgrade)
  return found?.items.some(({ awaited }) => awaited.length > 0) === true
}

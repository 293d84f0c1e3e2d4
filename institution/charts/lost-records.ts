/**
 * Works out which of an institution's records cannot be opened, and describes them without opening
 * them: the ledger has the time of each, and the patient's tag key reveals its type and source.
 */
import { getDirectories } from '../../client/actions/staff/get-directories.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client } from '../../client/create-client.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import {
  flagsOf,
  historyOf,
  isInternalOf,
  newestOf,
  recordIdOf,
  tagsOf,
} from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import type { RpcDamagedPacks } from '../../primitives/rpc-types.ts'
import { createTagDictionary, type TagMeaning } from '../../privacy/tags.ts'
import type { Institution } from '../core/institution.ts'
import { IMPORTER } from './record-lookup.ts'
import { typeAndCodes, writtenBy } from './resource-entry.ts'
import { retry } from '../core/retry.ts'
import { HAS_KEYS } from './tagged-chart.ts'

export type DamagedPack = RpcDamagedPacks['items'][number]

/** A running custodian, or the folder of one that is stopped. */
export type CustodianFiles = Pick<
  CustodianDoorClient,
  'giveUpAccount' | 'identity' | 'packNotes' | 'tagKey'
>

export interface Loss {
  readonly damaged: DamagedPack
  /** Too few holders have shares, and the custodian cannot deal again. */
  readonly lacksKeys: boolean
  /** The entries that do not open. None, if the pack is sound or will be repaired. */
  readonly entries: readonly { readonly entry: ChartEntry; readonly accepted: boolean }[]
}

export interface LostRecord {
  readonly subject: string
  /** Empty if the patient file is lost too, and for the institution chart. */
  readonly identifiers: readonly string[]
  readonly record: string
  readonly version: number
  readonly pack: string
  readonly type: string | null
  /** The way by which it came, and the client or person that sent it. */
  readonly source: string | null
  readonly writer: string | null
  readonly storedAt: string
  readonly state: 'unreachable' | 'lost' | 'accepted'
}

/** How long the nodes may take to check one page of packs. */
const SCAN_PAGE_MS = 30_000

/** Has every pack of the institution checked. `onProgress` gets a ratio from 0 to 1. */
export async function findDamagedPacks(
  client: Client,
  onProgress: (ratio: number) => void,
): Promise<DamagedPack[]> {
  const found: DamagedPack[] = []
  let position: { after?: string } = {}
  for (;;) {
    const isFirstPage = position.after === undefined
    const params = { ...position, consistency: 'linearizable' } as const
    const ask = () => client.callSigned('custody_damage', params, { timeoutMs: SCAN_PAGE_MS })
    // The first page is not retried, so that a wrong URL shows at once. The others are, so that a
    // long scan survives an election.
    const { items, next }: RpcDamagedPacks = await (isFirstPage ? ask() : retry(client, ask))
    found.push(...items)
    if (next === null) return found
    position = { after: next }
    // Pack ids are random and come in order, so the first 32 bits of the next one tell the
    // progress.
    onProgress(Number.parseInt(next.slice(0, 8), 16) / 2 ** 32)
  }
}

/**
 * Works out which entries of a damaged pack do not open: all if its keys are lost, and else those
 * without ciphertext. Keys are lost only if the nodes lack shares and the custodian lacks a key
 * too. The nodes cannot know the latter, so this asks the custodian.
 */
export async function assessLoss(
  client: Client,
  custodian: CustodianFiles,
  damaged: DamagedPack,
): Promise<Loss> {
  const { chart } = await followChartLog(client, fromHex(damaged.subject))
  const damagedEntries = damaged.entries.map((each) => ({
    ...each,
    entry: historyOf(chart, fromHex(each.record)).find(({ version }) => version === each.version)!,
  }))
  const logEntries = damagedEntries.map(({ entry }) => entry)
  const lacksKeys = damaged.lacksShares && (await isAnyKeyMissing(custodian, logEntries))
  const entries = damagedEntries.filter(
    ({ slot }) => lacksKeys || damaged.withoutCiphertext.includes(slot),
  )
  return { damaged, lacksKeys, entries }
}

/** Whether the custodian lacks the key of an entry. It has a note for each key that it holds. */
async function isAnyKeyMissing(
  custodian: CustodianFiles,
  entries: readonly ChartEntry[],
): Promise<boolean> {
  let isMissing = false
  for (const [{ pack }, ofPack] of Map.groupBy(entries, (entry) => entry.pack)) {
    const slotsWithKey = new Set((await custodian.packNotes(pack)).map(({ slot }) => slot))
    if (ofPack.some(({ slot }) => !slotsWithKey.has(slot))) isMissing = true
  }
  return isMissing
}

/**
 * Whether the loss of this version matters. A version that was sent again, corrected or withdrawn
 * is no longer missed. Nor is an internal entry, such as a backup copy, unless it is a message that
 * is held for staff.
 */
function isMissed(entry: ChartEntry): boolean {
  const isCurrent = entry.state === 'live' && newestOf(entry) === entry
  if (!isCurrent) return false
  return !isInternal(flagsOf(entry)) || isInternalOf('held', entry)
}

/**
 * A record is only `unreachable` while a silent node may have what it lacks, or while the packs
 * from before its compaction are still kept.
 */
function lossState(damaged: DamagedPack, isAccepted: boolean): LostRecord['state'] {
  if (isAccepted) return 'accepted'
  return damaged.awaited.length > 0 || damaged.undoable ? 'unreachable' : 'lost'
}

interface NamedTag {
  readonly name: string
  readonly meaning: TagMeaning
}

/** Returns a function that gives the first of these names whose tag an entry has. */
function createTagNamer(
  tagKey: Uint8Array | undefined,
  names: readonly NamedTag[],
): (entry: ChartEntry) => string | null {
  if (tagKey === undefined) return () => null
  const { tagOf } = createTagDictionary(tagKey)
  const ranks = new Map(names.map(({ meaning }, at) => [toHex(tagOf(meaning)), at]))
  return (entry) => {
    const found = tagsOf(entry).flatMap((tag) => ranks.get(toHex(tag)) ?? [])
    return found.length === 0 ? null : names[Math.min(...found)]!.name
  }
}

/**
 * Describes the lost records, ordered by patient and time. A tag can be tested against a name but
 * not read, so `importers` must name any further sources.
 */
export async function describeLosses(
  { client, member }: Institution,
  custodian: CustodianFiles,
  losses: readonly Loss[],
  importers: readonly string[],
): Promise<LostRecord[]> {
  const [directory] = await getDirectories(client, { members: [member] })
  const writers = (directory?.staff ?? []).map(({ name, account }) => ({
    name,
    meaning: writtenBy(toHex(account)),
  }))
  const types = RESOURCE_TYPES.map((type) => ({ name: type, meaning: typeAndCodes(type, [])[0]! }))
  const importerTag = (value: string): NamedTag => ({
    name: value,
    meaning: { kind: 'source', ...IMPORTER, value },
  })
  const sources = [
    ...[...importers, 'FHIR gateway', 'portal'].map(importerTag),
    { name: 'HL7 v2 or C-CDA', meaning: HAS_KEYS },
    importerTag(IMPORTER.value),
  ]
  const records: LostRecord[] = []
  // Readers get the entries of a moved pack from a compacted one, so its damage costs no record.
  const affectingReaders = losses.filter(
    ({ damaged, entries }) => !damaged.moved && entries.length > 0,
  )
  for (const [subject, lossesOfChart] of Map.groupBy(
    affectingReaders,
    ({ damaged }) => damaged.subject,
  )) {
    const { chart, rows } = await followChartLog(client, fromHex(subject))
    const tagKey = await custodian.tagKey(chart.subject)
    // Without a tag key there is no patient file to ask.
    const identity = tagKey === undefined ? undefined : await custodian.identity(chart.subject)
    const identifiers = identity?.identifiers ?? []
    const typeOf = createTagNamer(tagKey, types)
    const sourceOf = createTagNamer(tagKey, sources)
    const writerOf = createTagNamer(tagKey, writers)
    for (const { damaged, entries } of lossesOfChart) {
      for (const { entry, accepted } of entries.filter((each) => isMissed(each.entry))) {
        records.push({
          subject,
          identifiers: identifiers.map(({ system, value }) => `${system}|${value}`),
          record: toHex(recordIdOf(chart, entry)),
          version: entry.version,
          pack: damaged.pack,
          type: isInternalOf('held', entry) ? 'held message' : typeOf(entry),
          source: sourceOf(entry),
          writer: writerOf(entry),
          storedAt: new Date(Number(rows[entry.position]!.timeMs)).toISOString(),
          state: lossState(damaged, accepted),
        })
      }
    }
  }
  return records.sort(
    (a, b) => a.subject.localeCompare(b.subject) || a.storedAt.localeCompare(b.storedAt),
  )
}

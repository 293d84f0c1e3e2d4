/**
 * An importer's view of one account's records in both formats: entries of packs, and the older
 * format 1 records, which are called originals here. It finds the record that a resource belongs
 * to.
 *
 * A source's name for a resource gives an entry key, which identifies the record in the chart's
 * log. A note holds a version's digest and time of change, and the custodian keeps it with the key.
 * A closed version was withdrawn or erased. A registrar is the account that stored a format 1
 * version.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { Client } from '../../client/create-client.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import type { Naming } from '../../interop/fhir/import/names.ts'
import { bytesToText, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { flagsOf, historyOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import {
  placeNumberOf,
  recordIdOf as recordIdInChart,
} from '../../primitives/calls/charts/chart-log.ts'
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import {
  decodeFlags,
  firstHalf,
  idInChart,
  isIdInChart,
  isInternal,
} from '../../primitives/calls/charts/pack-labels.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { RpcChartOriginals } from '../../primitives/rpc-types.ts'
import { askOnce, type SharedAnswers } from '../core/answers.ts'
import { decodeNote, keyedDigest, type EntryNote } from './entry-note.ts'
import { findRemovalTimeMs, newestTagged } from './log-index.ts'
import { contentOf, entryKeyOf, recordIdOf, type RecordScope } from './record-lookup.ts'
import { recordIdIn } from './record-names.ts'
import { typeAndCodes } from './resource-entry.ts'
import { readLog } from './row-rounds.ts'
import { retry } from '../core/retry.ts'
import type { RemovedVersion, StoredVersion } from './version-rules.ts'

/** Format 1 moves on to the next id of a name when someone else has taken one. */
const FORMAT_ONE_IDS = 8
const ENTRY_KEY_HEX_DIGITS = 32

/** Why a chart's log cannot be read. A node of release 0.1.0 does not know the method. */
export const NO_PACKS = ['UPGRADE_VOTE_MISSING', 'RPC_METHOD_UNKNOWN', 'RPC_NOT_FOUND']

export interface PackParts extends SharedAnswers {
  readonly client: Client
  /** A program's own key store may lack the optional ones. Only the chart's own tombstones hold then. */
  readonly custodian: Pick<CustodianDoorClient, 'findKeys' | 'keepPack' | 'packNotes'> &
    Partial<Pick<CustodianDoorClient, 'tagKey' | 'tombstones' | 'erasedLevels' | 'titledRecords'>>
  readonly member: number
}

export type Original = RpcChartOriginals['items'][number]

/** A record of the account. With no version in either format, it is the place for a new one. */
export interface ChartRecord {
  readonly record: Uint8Array
  readonly original: Original | undefined
  readonly packed: readonly ChartEntry[]
}

/**
 * The number of a record's newest version, or 0 if it has none. Packed versions follow format 1.
 */
export function latestVersion({ original, packed }: ChartRecord): number {
  if (packed.length > 0) return packed.at(-1)!.version
  return original === undefined ? 0 : original.versions.length
}

export const levelOf = (entry: ChartEntry): Confidentiality =>
  decodeFlags(flagsOf(entry)).confidentiality

/**
 * Whether this institution can store packs for a subject; by default, for its own chart. It
 * cannot before the upgrade vote, or if another institution keeps the chart. With `isRequired` it
 * then throws `UPGRADE_VOTE_MISSING` or `USAGE_SUBJECT`.
 */
export async function canPack(
  client: Client,
  {
    subject = client.signer().id,
    isRequired = false,
  }: { readonly subject?: Uint8Array; readonly isRequired?: boolean } = {},
): Promise<boolean> {
  // Only the success of the call matters, so it asks for the rows beyond the end of the log.
  const asked = { subject: toHex(subject), from: 0xffff_ffff, consistency: 'linearizable' } as const
  try {
    await retry(client, () => client.callSigned('chart_changes', asked))
    return true
  } catch (cause) {
    const code = errorCode(cause) ?? ''
    if (!isRequired && NO_PACKS.includes(code)) return false
    if (code !== 'RPC_NOT_FOUND') throw cause
    const message =
      'this institution keeps no chart for this account, so it can store only format 1'
    throw new SteleError({
      code: 'USAGE_SUBJECT',
      message,
      details: { subject: asked.subject },
      cause,
    })
  }
}

/**
 * Reads a chart, once for all steps of a write. One request unless `log` is given, and one more for
 * each thousand format 1 records.
 */
export const readStoredChart = (
  parts: PackParts,
  subject: Uint8Array,
  log?: ChartLog,
): Promise<StoredChart> =>
  askOnce(parts, `chart ${toHex(subject)}`, () => fetchChart(parts, subject, log))

/** The chart, if an earlier step of this write has asked for it. */
export const askedChart = (
  { answers }: SharedAnswers,
  subject: Uint8Array,
): Promise<StoredChart> | undefined =>
  answers?.get(`chart ${toHex(subject)}`) as Promise<StoredChart> | undefined

/** Makes the next `readStoredChart` ask the node. */
export function forgetStoredChart({ answers }: PackParts, subject: Uint8Array): void {
  answers?.delete(`chart ${toHex(subject)}`)
}

async function fetchChart(
  parts: PackParts,
  subject: Uint8Array,
  givenLog?: ChartLog,
): Promise<StoredChart> {
  const { client } = parts
  const log = givenLog ?? (await retry(client, () => readLog(client, subject)))
  const originals: Original[] = []
  while (originals.length < log.originals) {
    const asked = {
      subject: toHex(subject),
      from: originals.length,
      consistency: 'linearizable',
    } as const
    const { items } = await retry(client, () => client.callSigned('chart_originals', asked))
    if (items.length === 0) break
    originals.push(...items)
  }
  return new StoredChart(parts, log, originals)
}

export class StoredChart {
  readonly log: ChartLog
  readonly originals: ReadonlyMap<string, Original>
  readonly parts: PackParts
  /** This institution's account, in hex. */
  readonly #ownAccount: string
  /**
   * The ids of this institution's format 1 records, by their first half, which is their entry key.
   */
  readonly #ownOriginalIds = new Map<string, string>()
  readonly #notes = new Map<string, Promise<Map<number, Uint8Array>>>()

  constructor(parts: PackParts, log: ChartLog, originals: readonly Original[]) {
    this.parts = parts
    this.#ownAccount = toHex(parts.client.signer().id)
    this.log = log
    this.originals = new Map(originals.map((each) => [each.record, each]))
    for (const { record, versions } of originals) {
      if (versions[0]!.registrar === this.#ownAccount)
        this.#ownOriginalIds.set(record.slice(0, ENTRY_KEY_HEX_DIGITS), record)
    }
  }

  byId(record: Uint8Array): ChartRecord {
    return {
      record,
      original: this.originals.get(toHex(record)),
      // A copy, because the followed log grows in place.
      packed: historyOf(this.log.chart, record).slice(),
    }
  }

  /** The live record that got a tag last. */
  byTag(tag: Uint8Array): ChartRecord | undefined {
    const entry = newestTagged(this.log, tag)
    return entry && this.byId(recordIdInChart(this.log.chart, entry))
  }

  /** Finds the record that a source's name for a resource leads to, or the place for a new one. */
  byName(scope: RecordScope, name: string): ChartRecord {
    const named = this.#namedById(scope, name)
    if (named !== undefined) return named
    const key = entryKeyOf(scope, name)
    const firstEntry = this.log.chart.histories.get(bytesToText(key))?.[0]
    // A record that began in format 1 keeps that id.
    const formatOneId =
      firstEntry === undefined ? this.#formatOneId(scope, name) : firstEntry.original
    return this.byId(formatOneId ?? idInChart(scope.subject, key))
  }

  /** The record that has this entry key, or this institution's format 1 record whose id begins so. */
  byKey(key: Uint8Array): ChartRecord | undefined {
    const firstEntry = this.log.chart.histories.get(bytesToText(key))?.[0]
    if (firstEntry !== undefined)
      return this.byId(firstEntry.original ?? idInChart(this.log.chart.subject, key))
    const id = this.#ownOriginalIds.get(toHex(key))
    return id === undefined ? undefined : this.byId(fromHex(id))
  }

  /** As `byName`, but a resource that release 0.1.0 stored under another name keeps that record. */
  find(scope: RecordScope, { name, former }: Naming): ChartRecord {
    if (former === undefined || former.name === name) return this.byName(scope, name)
    const id = this.#formatOneId(scope, former.name)
    if (id === undefined) return this.byName(scope, name)
    const found = this.byId(id)
    const original = found.original!
    const newest = original.versions.findLastIndex(
      ({ registrar }) => registrar === this.#ownAccount,
    )
    // Unless the former name was unique, this institution's newest version must have the content.
    const isSameResource =
      former.isUnique || hasDigest(scope, original, newest + 1, [former.digest])
    return isSameResource ? found : this.byName(scope, name)
  }

  /**
   * This institution's versions of a record, oldest first, to compare with a resource. With
   * `isCurrent`, the live ones in packs are left out but for the newest.
   */
  compare(
    scope: RecordScope,
    { record, original, packed }: ChartRecord,
    { digest, former }: Naming,
    isCurrent = false,
  ): { readonly live: StoredVersion[]; readonly closed: RemovedVersion[] } {
    const { client, custodian } = this.parts
    const digests = former === undefined ? [digest] : [digest, former.digest]
    const versions: { readonly state: ChartEntry['state']; readonly version: StoredVersion }[] = []
    original?.versions.forEach(({ registrar, confidentiality, commitments }, i) => {
      if (registrar !== this.#ownAccount) return
      const sections = commitments.map((commitment) => ({ commitment }))
      const asked = { record: original.record, version: i + 1, sections }
      const version = {
        level: confidentiality,
        isSame: async () => hasDigest(scope, original, i + 1, digests),
        findKeys: () => retry(client, () => custodian.findKeys(asked)),
      }
      versions.push({ state: original.state, version })
    })

    // A note has the content's digest, plain or keyed, or else the number of a format 1 version.
    const hasSameContent = ({ content }: EntryNote): boolean => {
      if (content.kind !== 'digest')
        return original !== undefined && hasDigest(scope, original, content.value, digests)
      if (equalBytes(content.value, fromHex(digest))) return true
      return equalBytes(content.value, keyedDigest(scope.tags, fromHex(digest)))
    }
    for (const entry of isCurrent ? removedAndNewest(packed) : packed)
      versions.push({ state: entry.state, version: this.#packedVersion(entry, hasSameContent) })

    const live: StoredVersion[] = []
    const closed: RemovedVersion[] = []
    for (const { state, version } of versions) {
      if (state === 'live') live.push(version)
      else closed.push({ ...version, ...this.#describeRemoval(record, state) })
    }
    return { live, closed }
  }

  /**
   * Says whether a record was withdrawn or erased, and when. A pending erasure or an unknown time
   * gives `Infinity`, so that no resource counts as changed afterwards.
   */
  #describeRemoval(
    record: Uint8Array,
    state: RemovedVersion['state'],
  ): Pick<RemovedVersion, 'state' | 'closedMs'> {
    const awaitsErasure = this.log.chart.waiting.has(bytesToText(record))
    if (awaitsErasure) return { state: 'erased', closedMs: Infinity }
    return { state, closedMs: findRemovalTimeMs(this.log, record) ?? Infinity }
  }

  /** Describes an entry for the version rules. Its note is read only if they ask. */
  #packedVersion(entry: ChartEntry, hasSameContent: (note: EntryNote) => boolean): StoredVersion {
    return {
      level: levelOf(entry),
      isSame: async () => {
        const bytes = await this.noteOf(entry)
        const note = bytes && decodeNote(bytes)
        return note !== undefined && hasSameContent(note)
      },
      findKeys: async () => {
        const bytes = await this.noteOf(entry)
        if (bytes === undefined) return undefined
        const changedMs = decodeNote(bytes)?.changedMs ?? null
        return changedMs === null ? {} : { changedMs: Number(changedMs) }
      },
    }
  }

  /** Whether the loss of this version was accepted. */
  isLost(entry: ChartEntry | undefined): boolean {
    return entry !== undefined && this.log.lost?.has(placeNumberOf(entry)) === true
  }

  /**
   * What an importer recognises a version by. Undefined if the custodian lacks its key, or if it is
   * live but lost. The same content is then stored again.
   */
  async noteOf(entry: ChartEntry): Promise<Uint8Array | undefined> {
    if (entry.state === 'live' && this.isLost(entry)) return undefined
    return (await this.notesOf(entry.pack.pack)).get(entry.slot)
  }

  /** Asks the custodian for a pack's notes, by slot. It has them for the entries whose keys it has. */
  notesOf(pack: Uint8Array): Promise<Map<number, Uint8Array>> {
    const { client, custodian } = this.parts
    const name = bytesToText(pack)
    if (!this.#notes.has(name)) {
      const notes = retry(client, () => custodian.packNotes(pack))
      this.#notes.set(
        name,
        notes.then((list) => new Map(list.map(({ slot, note }) => [slot, note]))),
      )
    }
    return this.#notes.get(name)!
  }

  /** Whether a format 1 record can go on in packs: no other record has its entry key. */
  canContinue({ record, packed }: ChartRecord): boolean {
    return packed.length > 0 || !this.log.chart.histories.has(bytesToText(firstHalf(record)))
  }

  /** A resource whose id is a record id of this chart is that record. A Patient's is the account. */
  #namedById({ subject, tags }: RecordScope, name: string): ChartRecord | undefined {
    const id = recordIdIn(name)
    if (id === undefined) return undefined
    if (name.endsWith(`Patient/${toHex(subject)}`))
      return this.byTag(tags.tagOf(typeAndCodes('Patient', [])[0]!))
    const found = this.byId(fromHex(id))
    if (found.packed.some((entry) => isInternal(flagsOf(entry)))) return undefined
    return latestVersion(found) > 0 || isIdInChart(subject, found.record) ? found : undefined
  }

  /** Finds the id of this institution's format 1 record for a name, if there is one. */
  #formatOneId(scope: RecordScope, name: string): Uint8Array | undefined {
    for (let attempt = 0; this.originals.size > 0 && attempt < FORMAT_ONE_IDS; attempt++) {
      const id = recordIdOf(scope, name, attempt)
      if (this.originals.get(toHex(id))?.versions[0]!.registrar === this.#ownAccount) return id
    }
    return undefined
  }
}

/** Leaves out the live versions but for the newest. Withdrawn or erased ones come first. */
function removedAndNewest(packed: readonly ChartEntry[]): readonly ChartEntry[] {
  const firstLive = packed.findIndex(({ state }) => state === 'live')
  return firstLive < 0 ? packed : [...packed.slice(0, firstLive), packed.at(-1)!]
}

/** Whether a format 1 version was stored from content with one of these digests. */
function hasDigest(
  { tags }: RecordScope,
  { record, versions }: Original,
  version: number,
  digests: readonly string[],
): boolean {
  const source = versions[version - 1]?.source
  return digests.some((digest) => source === toHex(tags.tagOf(contentOf(record, version, digest))))
}

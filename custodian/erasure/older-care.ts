/** Tells a merged account's care from before a patient's erasure from the care that she got since. */
import { collectPages } from '../../client/pages.ts'
import { decodeNote, keyedDigest, type EntryNote } from '../../institution/charts/entry-note.ts'
import { everTagged } from '../../institution/charts/log-index.ts'
import { taggerOf, typeAndCodes } from '../../institution/charts/resource-entry.ts'
import type { ChartRecord, StoredChart } from '../../institution/charts/stored-chart.ts'
import { PROVIDER_TYPES } from '../../interop/labels/elements.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import {
  isStoredAsInternal,
  recordIdOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { createTagDictionary, type TagDictionary } from '../../privacy/tags.ts'

/**
 * These types do not count as care, because later care may cite them. A drug is erased by itself
 * once all records that cite it are.
 */
const CITED_TYPES = ['Patient', 'Medication', ...PROVIDER_TYPES]

/**
 * Lists the records from before the erasure at `height`, and says whether the chart has newer ones.
 * A record is older only if no sender has written a version of it above this height.
 */
export async function splitCareAtErasure(
  stored: StoredChart,
  tagKey: Uint8Array | undefined,
  height: number,
): Promise<{ older: Uint8Array[]; hasNewer: boolean }> {
  const tags = tagKey && createTagDictionary(tagKey)
  const care = listCare(stored, tags)
  const older: Uint8Array[] = []
  for (const each of care)
    if (!(await isWrittenSince(stored, each, height, tags))) older.push(each.record)
  return { older, hasNewer: older.length < care.length }
}

/** Lists the chart's records, except internal ones, erased ones and those of `CITED_TYPES`. */
function listCare(stored: StoredChart, tags: TagDictionary | undefined): ChartRecord[] {
  const { log, originals } = stored
  const meanings = CITED_TYPES.flatMap((type) => typeAndCodes(type, []))
  const citedTags = tags ? meanings.map(taggerOf(tags)) : []
  const cited = new Set(citedTags.flatMap((tag) => everTagged(log, tag)))
  const inPacks = log.chart.entries
    .filter((entry) => !isStoredAsInternal(entry))
    .map((entry) => toHex(recordIdOf(log.chart, entry)))
  return [...new Set([...inPacks, ...originals.keys()])]
    .map((record) => stored.byId(fromHex(record)))
    .filter(({ packed, original }) => (packed.at(-1) ?? original)?.state !== 'erased')
    .filter(({ packed }) => !packed.some((entry) => cited.has(entry)))
}

/**
 * Whether a sender wrote a version of the record above this block height. `packed` are its versions
 * in packs, and `original` is the record in the old format 1, if it began there.
 */
async function isWrittenSince(
  stored: StoredChart,
  { packed, original }: ChartRecord,
  height: number,
  tags: TagDictionary | undefined,
): Promise<boolean> {
  for (const [at, entry] of packed.entries()) {
    if (stored.log.rows[entry.position]!.height <= height) continue
    if (!(await isCustodiansCopy(stored, entry, packed[at - 1], tags))) return true
  }
  if (original === undefined) return false
  const versions = await collectPages((page) =>
    stored.parts.client.callSigned('record_history', {
      ...page,
      record: original.record,
      consistency: 'linearizable',
    }),
  )
  return versions.some(({ format, registeredAt }) => format !== 2 && registeredAt > height)
}

/**
 * Whether the custodian wrote this version itself: as a repack, or to take the names of other
 * records out of the version before. False if that is unknown.
 */
async function isCustodiansCopy(
  stored: StoredChart,
  entry: ChartEntry,
  before: ChartEntry | undefined,
  tags: TagDictionary | undefined,
): Promise<boolean> {
  const readNote = async (
    each: ChartEntry | undefined,
  ): Promise<EntryNote['content'] | undefined> => {
    const bytes = each && (await stored.noteOf(each))
    return bytes && decodeNote(bytes)?.content
  }
  const [content, previous] = await Promise.all([readNote(entry), readNote(before)])
  if (content?.kind === 'copyOf') return true
  // A version with names taken out has, as its digest, the keyed hash of the previous digest.
  if (content === undefined || previous?.kind !== 'digest' || tags === undefined) return false
  return equalBytes(content.value, keyedDigest(tags, previous.value))
}

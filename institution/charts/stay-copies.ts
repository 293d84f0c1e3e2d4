/**
 * Studies read a copy of a hospital stay that leaves out its sensitive secondary diagnoses. This
 * seals that copy into the descriptor of the Encounter's version
 * (docs/reference/spec/packs.md#copies-of-stays).
 *
 * The copy is no record, so nothing lists or counts it, and it is replicated, replaced and erased
 * with that version.
 */
import { hkdfSync } from 'node:crypto'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import { isClosed as isRestricted, packLevel } from '../../interop/fhir/import/spread.ts'
import type { StayCopy } from '../../interop/labels/stay-copy.ts'
import { concatBytes, equalBytes, toHex } from '../../primitives/bytes.ts'
import { tagsOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { decryptOnce, encryptOnce } from '../../primitives/cipher.ts'
import type { Random } from '../../primitives/ports.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { secretOf } from './record-lookup.ts'

const SALT_BYTES = 16
const KEY_BYTES = 32
/** The length is rounded up to this, because a reader of descriptors sees it. */
const STEP_BYTES = 512
/**
 * The space that the copy must leave in a descriptor. A sealed memo of the record's labels is added
 * afterwards, and a restored custodian depends on it.
 */
const MEMO_ROOM_BYTES = 16 * 1024

type Version = Pick<ChartEntry, 'key' | 'version'>
type Entry = Pick<EntryInput, 'record' | 'version' | 'tags' | 'descriptor'>

/**
 * The tag that marks a version as having a copy. A relabelling without the tag revokes the copy.
 */
export const stayCopyTag = (tags: TagDictionary, { key, version }: Version): Uint8Array =>
  tags.tagOf(secretOf('stay', ['tag', toHex(key), version]))

/** Whether this version has a copy that is not revoked. */
export function hasStayCopy(tags: TagDictionary, entry: ChartEntry): boolean {
  const tag = stayCopyTag(tags, entry)
  return tagsOf(entry).some((each) => equalBytes(each, tag))
}

/**
 * Whether the resource is a stay that is restricted as a whole, while its stored version still has
 * a copy.
 */
export const revokesStayCopy = (
  tags: TagDictionary,
  resource: FhirResource & { readonly stayCopy?: StayCopy | undefined },
  stored: ChartEntry | undefined,
): boolean =>
  resource.resourceType === 'Encounter' &&
  resource.stayCopy === undefined &&
  isRestricted(packLevel(resource)) &&
  stored?.state === 'live' &&
  hasStayCopy(tags, stored)

function deriveCopyKey(
  tags: TagDictionary,
  { key, version }: Version,
  salt: Uint8Array,
): Uint8Array {
  const secret = tags.tagOf(secretOf('stay', ['key', toHex(key), version]))
  return new Uint8Array(hkdfSync('sha256', secret, salt, '', KEY_BYTES))
}

/**
 * Returns a function that adds their copies to the entries of one write. Give it the versions of a
 * record oldest first, each with the record's newest stored version.
 */
export function stayCopySealer(tags: TagDictionary, random: Pick<Random, 'bytes'>) {
  const sealedTags = new Set<string>()
  return <T extends Entry>(entry: T, copy: StayCopy, stored: ChartEntry | undefined): T => {
    const current = { key: firstHalf(entry.record), version: entry.version }
    const earlierTag = toHex(stayCopyTag(tags, { ...current, version: entry.version - 1 }))
    const followsCopy =
      sealedTags.has(earlierTag) || (stored && tagsOf(stored).map(toHex).includes(earlierTag))
    // A carried copy only continues that of the version before, so it is dropped if that has none.
    if (copy.isCarried && !followsCopy) return entry

    const plain = Buffer.from(JSON.stringify(copy))
    const padded = Buffer.alloc(Math.ceil(plain.length / STEP_BYTES) * STEP_BYTES, ' ')
    plain.copy(padded)
    const salt = random.bytes(SALT_BYTES)
    const sealed = Buffer.concat([salt, encryptOnce(deriveCopyKey(tags, current, salt), padded)])
    // The descriptor is a JSON object, and the copy goes in as its last member.
    const member = Buffer.from(`,"stayMemo":"${sealed.toString('base64url')}"}`)
    const descriptor = concatBytes(entry.descriptor.subarray(0, -1), member)
    // If the descriptor has no room, the version is stored without a copy.
    if (descriptor.length + MEMO_ROOM_BYTES > PACK_BYTES.descriptorMax) return entry
    const tag = stayCopyTag(tags, current)
    sealedTags.add(toHex(tag))
    return { ...entry, descriptor, tags: [...entry.tags, tag] }
  }
}

/**
 * Decrypts the copy of an entry for which `hasStayCopy` holds. Throws if its descriptor lacks the
 * copy.
 */
export function openStayCopy(
  tags: TagDictionary,
  entry: Version,
  descriptor: Uint8Array,
): StayCopy {
  const [, text = ''] = /,"stayMemo":"([\w-]+)"/.exec(Buffer.from(descriptor).toString()) ?? []
  const sealed = Buffer.from(text, 'base64url')
  const key = deriveCopyKey(tags, entry, sealed.subarray(0, SALT_BYTES))
  const plain = decryptOnce(key, sealed.subarray(SALT_BYTES))
  return JSON.parse(Buffer.from(plain).toString()) as StayCopy
}

/**
 * Decides whether an imported resource becomes a new version. It does not if the stored versions
 * cover it already, or if a withdrawn or erased version blocks it. The rules hold for both storage
 * formats.
 */
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import {
  isWithinConfidentiality as isAtMostAsConfidential,
  type Confidentiality,
} from '../../primitives/calls/labels.ts'

/** A version that this institution has stored, compared with the resource at hand. */
export interface StoredVersion {
  readonly level: Confidentiality
  /** Whether it has the same content as the resource. */
  isSame(): Promise<boolean>
  /**
   * Looks up the version's decryption keys at the custodian, and returns the sender's time of
   * change, which is kept with them. Undefined means that the keys are lost, so the version cannot
   * be read. An empty object means that the sender gave no time.
   */
  findKeys(): Promise<{ readonly changedMs?: number } | undefined>
}

/** A version that was withdrawn or erased. */
export interface RemovedVersion extends StoredVersion {
  readonly state: 'withdrawn' | 'erased'
  /** Block time of the withdrawal or erasure. */
  readonly closedMs: number
}

/** The time of a stored version whose sender gave none. */
const NO_TIME = 0

type Resource = Pick<FhirResource, 'confidentiality' | 'changedMs'>

/** The versions of each resource, oldest first. Without times, a history lists the newest first. */
export function versionsByName(resources: readonly KnownResource[]): KnownResource[][] {
  // Two versions keep their order unless both have a time.
  function byTime({ resource: a }: KnownResource, { resource: b }: KnownResource): number {
    if (a.changedMs === undefined || b.changedMs === undefined) return 0
    return a.changedMs - b.changedMs
  }
  return [...Map.groupBy(resources, ({ name }) => name).values()].map((versions) =>
    versions.toReversed().sort(byTime),
  )
}

/**
 * Whether the stored versions that can still be read cover a resource, so that it needs no new
 * version. They do in these cases:
 *
 * - The newest version is of a later time. A resource without a time is never the older one.
 * - The newest version has the same content, and at least the same confidentiality.
 * - An earlier version has the same content and at least the same confidentiality, and the resource
 *   may be a repeat of it. It may be if the input goes on to a later version, or if the newest
 *   version is more confidential than the resource. Otherwise the sender has changed the resource
 *   back to its earlier content, and that needs a new version.
 */
export async function hasPlace(
  { confidentiality, changedMs = Infinity }: Resource,
  storedVersions: readonly StoredVersion[],
  isLastInInput: boolean,
): Promise<boolean> {
  let newestReadable: StoredVersion | undefined
  // The loop goes from the newest version to the oldest.
  for (const version of storedVersions.toReversed()) {
    const isSame = await version.isSame()
    // Pass over an earlier version with other content, and any version whose keys are lost.
    if (newestReadable !== undefined && !isSame) continue
    const senderTime = await version.findKeys()
    if (senderTime === undefined) continue
    const isOlderThanNewest =
      newestReadable === undefined && changedMs < (senderTime.changedMs ?? NO_TIME)
    if (isOlderThanNewest) return true
    // This version covers it. An earlier one gets here only if the resource may be a repeat.
    if (isSame && isAtMostAsConfidential(confidentiality, version.level)) return true
    // The first version that gets here is the newest that can be read.
    newestReadable ??= version
    // The newest version does not cover the resource. Earlier ones count only if it may be a
    // repeat, so stop if it is the input's last version and at least as confidential as the newest.
    if (isLastInInput && isAtMostAsConfidential(newestReadable.level, confidentiality)) return false
  }
  return false
}

/**
 * Finds the withdrawn or erased version that keeps a resource out: one with the same content or of
 * a later time. Undefined means that none does. An erasure also destroys what was known of the
 * content, so then the resource must say that it changed after the erasure.
 */
export async function findBlockingVersion(
  { changedMs }: Resource,
  removedVersions: readonly RemovedVersion[],
  nowMs: number,
): Promise<RemovedVersion | undefined> {
  for (const version of removedVersions.toReversed()) {
    if (await version.isSame()) return version
    if (!(await isLaterThanRemoved(changedMs, version, nowMs))) return version
  }
  return undefined
}

/**
 * Whether a resource of this time is later than a withdrawn or erased version. While that version's
 * time of change is known, a resource of the same time or of none counts as later. Once the time is
 * gone with the keys, the resource must be dated between the withdrawal or erasure and now.
 */
async function isLaterThanRemoved(
  changedMs: number | undefined,
  version: RemovedVersion,
  nowMs: number,
): Promise<boolean> {
  const senderTime = version.state === 'erased' ? undefined : await version.findKeys()
  if (senderTime !== undefined)
    return changedMs === undefined || changedMs >= (senderTime.changedMs ?? NO_TIME)
  if (changedMs === undefined) return false
  return changedMs > version.closedMs && changedMs <= nowMs
}

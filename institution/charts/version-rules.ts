/**
 * Decides whether an imported resource becomes a new version. The rules hold for both formats.
 *
 * A resource "has a place" if the stored versions cover it already. A bar is a withdrawn or erased
 * version that keeps it out. Of two confidentiality levels, the higher is the more closed.
 */
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import { isWithinConfidentiality, type Confidentiality } from '../../primitives/calls/labels.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'

/** A version that this institution has stored, compared with the resource at hand. */
export interface StoredVersion {
  readonly level: Confidentiality
  /** Whether it has the same content as the resource. */
  isSame(): Promise<boolean>
  /**
   * Returns the sender's time of change, which is kept with the keys. Undefined if the custodian
   * has none.
   */
  findKeys(): Promise<{ readonly changedMs?: number } | undefined>
}

/** A version that was withdrawn or erased. */
export interface ClosedVersion extends StoredVersion {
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
  return [...groupBy(resources, ({ name }) => name).values()].map((versions) =>
    versions.toReversed().sort(byTime),
  )
}

/**
 * Whether a resource needs no new version, judged by the stored versions that can still be opened.
 * It needs none in these cases:
 *
 * - The newest version is of a later time. A resource without a time is never the older one.
 * - The newest version has the same content, and is no less closed.
 * - An earlier version has the same content and is no less closed, and the resource may be an old
 *   one. It may be if the export goes on to a later one (`isLast` is false), or if the newest
 *   version is more closed than it. Otherwise what was corrected has become true again.
 */
export async function hasPlace(
  { confidentiality, changedMs = Infinity }: Resource,
  storedVersions: readonly StoredVersion[],
  isLast: boolean,
): Promise<boolean> {
  let newest: StoredVersion | undefined
  for (const version of storedVersions.toReversed()) {
    const isSame = await version.isSame()
    // Pass over an earlier version with other content, and any version whose keys are lost.
    if (newest !== undefined && !isSame) continue
    const keys = await version.findKeys()
    if (keys === undefined) continue
    const isOlderThanNewest = newest === undefined && changedMs < (keys.changedMs ?? NO_TIME)
    if (isOlderThanNewest) return true
    if (isSame && isWithinConfidentiality(confidentiality, version.level)) return true
    newest ??= version
    if (isLast && isWithinConfidentiality(newest.level, confidentiality)) return false
  }
  return false
}

/**
 * The closed version that keeps a resource out: one with the same content or of a later time. An
 * erasure also destroys what was known of the content, so then the resource must say that it
 * changed afterwards. A time in the future proves nothing.
 */
export async function findBar(
  { changedMs }: Resource,
  closed: readonly ClosedVersion[],
  nowMs: number,
): Promise<ClosedVersion | undefined> {
  for (const version of closed.toReversed()) {
    if (await version.isSame()) return version
    if (!(await isLaterThanClosed(changedMs, version, nowMs))) return version
  }
  return undefined
}

/**
 * Whether a resource of this time is later than a closed version. If that version's own time of
 * change is gone with its keys, the resource must be dated between the closing and now.
 */
async function isLaterThanClosed(
  changedMs: number | undefined,
  version: ClosedVersion,
  nowMs: number,
): Promise<boolean> {
  const keys = version.state === 'erased' ? undefined : await version.findKeys()
  if (keys !== undefined) return changedMs === undefined || changedMs >= (keys.changedMs ?? NO_TIME)
  if (changedMs === undefined) return false
  return changedMs > version.closedMs && changedMs <= nowMs
}

/**
 * Predicts that a write inherits nothing, which saves it a call to the custodian.
 *
 * It remembers which cited names of a chart have lately passed on neither a confidentiality level
 * nor a former name. A wrong prediction costs a second pack, and opens nothing.
 */
import { LRUCache } from 'lru-cache'
import { QUALIFIER } from '../../custodian-api/labels/names.ts'
import type { LabelsAdded } from '../../custodian-api/messages/labels.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { toHex } from '../../primitives/bytes.ts'

type Citing = Pick<PlannedResource, 'cites' | 'citedAs' | 'leaves'>

/** A larger write gains little from one call less, and loses much if it must be packed again. */
const RESOURCES_MAX = 64
const NAMES_PER_CHART_MAX = 256

/**
 * Those names for each account. The time limit is how long the names of an erased record can stay
 * in memory.
 */
const byAccount = new LRUCache<string, ReadonlySet<string>>({
  maxSize: 4 * 1024 * 1024,
  sizeCalculation: (names) => [...names].reduce((sum, name) => sum + 64 + name.length, 512),
  ttl: 5 * 60_000,
  ttlAutopurge: true,
  noUpdateTTL: true,
})

export const inheritsNothing = ({ inherited, named }: LabelsAdded): boolean =>
  inherited.length === 0 && named.length === 0

/** Whether the write is small, and none of its resources has a level to pass on (`leaves`). */
const areFewAndUnlabelled = (resources: readonly Citing[]): boolean =>
  resources.length <= RESOURCES_MAX && resources.every(({ leaves }) => leaves.length === 0)

/** Lists the names that a resource cites, except its own, which is new with every record. */
const othersCitedBy = ({ cites, citedAs }: Citing): string[] =>
  cites.filter((name) => !citedAs.includes(name.replace(QUALIFIER, '')))

/**
 * Whether the resources are few, unlabelled, and cite only names that have lately passed on
 * nothing.
 */
export function likelyInheritNothing(subject: Uint8Array, resources: readonly Citing[]): boolean {
  const names = byAccount.get(toHex(subject))
  if (names === undefined || !areFewAndUnlabelled(resources)) return false
  return resources.flatMap(othersCitedBy).every((name) => names.has(name))
}

/**
 * Learns from the custodian's answer for a write. If the write was small and unlabelled and
 * inherited nothing, its cited names are remembered. Otherwise the account's names are forgotten.
 */
export function noteAnswer(
  subject: Uint8Array,
  resources: readonly Citing[],
  added: LabelsAdded,
): void {
  const account = toHex(subject)
  if (!inheritsNothing(added) || !areFewAndUnlabelled(resources)) {
    byAccount.delete(account)
    return
  }
  if (likelyInheritNothing(subject, resources)) return
  const names = [...(byAccount.get(account) ?? []), ...resources.flatMap(othersCitedBy)]
  byAccount.set(account, new Set(names.slice(-NAMES_PER_CHART_MAX)))
}

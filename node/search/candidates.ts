/**
 * Narrows a search to the patients who could permit it, so that a common code costs no more than
 * the searcher's consents. It decides nothing: each candidate is still judged.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { implicitJudge } from '../../contracts/access/consent-judge.ts'
import type { UseSources } from '../../contracts/access/verdict.ts'
import { personFacts } from '../../contracts/consent/person-facts.ts'
import { READ_BACK } from '../../contracts/identity/read-back.ts'
import { policyInForce } from '../../contracts/policy/in-force.ts'
import { compareBytes, equalBytes, toHex } from '../../primitives/bytes.ts'
import type { RuleUse } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Actor } from '../../primitives/calls/directives/directives.ts'
import { isCustodyPurpose } from '../../primitives/calls/oversight.ts'
import { actorName, ANYONE } from '../records/grantors.ts'
import type { PackInventory } from '../records/pack-inventory.ts'
import type { SearchPermit } from './permit.ts'

/** Whether a candidate lies between two accounts, both included. Quickest in ascending order. */
export type HasCandidate = (first: Uint8Array, last: Uint8Array) => boolean
/** Each reader of accounts takes its own test, which remembers where it stands. */
export type Candidates = () => HasCandidate

type Inventory = Pick<PackInventory, 'catchUp' | 'isBuilt' | 'map'>
type Asker = Pick<SearchPermit, 'requester'> & Pick<SearchPermit['open'], 'purpose'>

/** As many as the custodian takes in one question. */
const GRANTORS_MAX = 5_000
/** How long a search waits for a map that is behind the state. */
const WAIT_MS = 2_000

export const EVERYONE: Candidates = () => () => true

function actorsOf({ account, member, role, specialty, groups }: RuleUse['requester']): Actor[] {
  const actors: Actor[] = [
    { kind: 'account', value: account },
    { kind: 'member', value: member },
    ...groups.map((group): Actor => ({ kind: 'group', value: { member, group } })),
  ]
  if (role !== undefined)
    actors.push({ kind: 'role', value: role }, { kind: 'anonymous', value: role })
  if (specialty !== undefined) actors.push({ kind: 'specialty', value: specialty })
  return actors
}

/** Undefined if the search can find patients who have given no consent. */
function namesOf(
  sources: UseSources,
  { requester, purpose }: Asker,
  action: 'query' | 'read',
): string[] | undefined {
  const { implicit } = policyInForce(sources.reader, sources.parameters).policy
  const emergency = purpose === 'BTG' ? { full: true, until: sources.timeMs } : undefined
  const use = { requester, purpose, localPurpose: null, action, scope: 'all' } as const
  if (implicitJudge(sources, { ...use, implicit, emergency }) !== undefined) return undefined
  const facts = personFacts(sources, requester, [])
  if (isCustodyPurpose(purpose) && facts.groups.some((id) => equalBytes(id, READ_BACK)))
    return undefined
  return [
    ...new Set([ANYONE, ...[facts, ...(facts.others ?? [])].flatMap(actorsOf).map(actorName)]),
  ]
}

async function isCurrent(inventory: Inventory): Promise<boolean> {
  const late = await Promise.race([inventory.catchUp(), sleep(WAIT_MS, 'late', { ref: false })])
  return late === undefined && inventory.isBuilt
}

/** At least the patients whose charts an account may read, in hex. Null if they may be many. */
export async function grantorsOf(
  inventory: Inventory,
  sources: UseSources,
  asker: Asker,
): Promise<string[] | null> {
  const names = namesOf(sources, asker, 'read')
  if (names === undefined || !(await isCurrent(inventory))) return null
  const found = new Set([toHex(asker.requester)])
  for (const name of names) {
    for (const account of inventory.map.grantors.first(name, GRANTORS_MAX + 1, sources.timeMs))
      found.add(toHex(account))
    if (found.size > GRANTORS_MAX) return null
  }
  return [...found]
}

/** They cover every block that was committed at the call. Everyone, without a current map. */
export async function candidatesOf(
  inventory: Inventory,
  sources: UseSources,
  permit: Pick<SearchPermit, 'requester' | 'open'>,
): Promise<Candidates> {
  const { kind, purpose } = permit.open
  if (kind !== 'records' && kind !== 'patient') return EVERYONE
  const names = namesOf(sources, { requester: permit.requester, purpose }, 'query')
  if (names === undefined || !(await isCurrent(inventory))) return EVERYONE
  const { map } = inventory
  const isBetween = (first: Uint8Array, account: Uint8Array, last: Uint8Array): boolean =>
    compareBytes(first, account) <= 0 && compareBytes(account, last) <= 0

  return () => {
    /** For each name, no candidate lies from `from` up to `next`. */
    const known: { from: Uint8Array; next: Uint8Array | undefined }[] = []
    const nextOf = (name: string, at: number, from: Uint8Array): Uint8Array | undefined => {
      const gap = known[at]
      if (gap === undefined || !isBetween(gap.from, from, gap.next ?? from))
        known[at] = { from, next: map.grantors.next(name, from, sources.timeMs) }
      return known[at]!.next
    }
    return (first, last) =>
      // A map that was emptied during the search knows nobody.
      inventory.map !== map ||
      isBetween(first, permit.requester, last) ||
      names.some((name, at) => {
        const next = nextOf(name, at, first)
        return next !== undefined && compareBytes(next, last) <= 0
      })
  }
}

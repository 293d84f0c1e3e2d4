/**
 * What each sender has said about the facts of a record that departments may dispute. A message
 * changes only its own sender's claims, so the order in which senders arrive leaves no trace.
 */
import { compare } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import type { Claim, Role, Stamp, Stated } from './state.ts'
import { compareStamps } from './versions.ts'

const STRONGEST_FIRST: readonly Role[] = ['action', 'statement', 'notice', 'copy']

/** Whether a version comes from a department that does not keep such records. */
export const isSecondHand = ({ role }: Stamp): boolean => role === 'notice' || role === 'copy'

/** Takes the sender, role and times from a stamp or a claim. */
export const sourceStamp = ({ by, role, recorded, sent, isInferred }: Stamp): Stamp => ({
  by,
  role,
  recorded,
  sent,
  isInferred,
})

/** Returns a record's claims after the sender of `stamp` has stated these facts. */
export function withClaims(before: readonly Claim[], stamp: Stamp, stated: Stated): Claim[] {
  let claims = [...before]
  for (const [fact, values] of Object.entries(stated)) {
    if (values === undefined) continue
    // An interface engine may give all departments one name.
    const isOwn = (each: Claim): boolean =>
      each.fact === fact && each.by === stamp.by && isSecondHand(each) === isSecondHand(stamp)
    const own = restateFact(claims.filter(isOwn), stamp, fact, values)
    claims = [...claims.filter((each) => !isOwn(each)), ...own]
  }
  const keyOf = (each: Claim): string => [each.fact, each.by, each.role, each.value].join()
  return claims.sort((a, b) => compare(keyOf(a), keyOf(b)))
}

/**
 * Adds values to one sender's claims about a fact. Only those of its newest message stay in force.
 */
function restateFact(
  own: readonly Claim[],
  stamp: Stamp,
  fact: string,
  values: readonly string[],
): Claim[] {
  const source = sourceStamp(stamp)
  const first = { firstMs: stamp.recorded ?? stamp.sent ?? 0, firstSentMs: stamp.sent ?? 0 }
  const newer = own.filter((each) => compareStamps(each, source) > 0)
  const said = new Set(values.length > 0 ? values : [''])
  const inForce =
    newer.length > 0 ? new Set(currentClaims(newer, fact).map(({ value }) => value)) : said
  const added = [...said].map((value) => ({ fact, value, ...first, ...source }))
  const repetitions = groupBy([...own, ...added], (each) => each.role + each.value)
  return [...repetitions.values()].map((same) => ({
    ...latestClaim(same)!,
    firstMs: Math.min(...same.map((each) => each.firstMs)),
    firstSentMs: Math.min(...same.map((each) => each.firstSentMs)),
    isDropped: inForce.has(same[0]!.value) ? undefined : true,
  }))
}

export const claimsAbout = (claims: readonly Claim[], fact: string): Claim[] =>
  claims.filter((each) => each.fact === fact)

export const currentClaims = (claims: readonly Claim[], fact: string): Claim[] =>
  claimsAbout(claims, fact).filter((each) => !each.isDropped)

export const latestClaim = (claims: readonly Claim[]): Claim | undefined =>
  claims
    .toSorted((a, b) => compareStamps(a, b) || Number(!a.isDropped) - Number(!b.isDropped))
    .at(-1)

/** The claim that the others repeat: the earliest in the strongest role. */
export function originalClaim(claims: readonly Claim[]): Claim | undefined {
  const place = ({ role }: Claim): number => STRONGEST_FIRST.indexOf(role!)
  return claims.toSorted(
    (a, b) => place(a) - place(b) || a.firstMs - b.firstMs || a.firstSentMs - b.firstSentMs,
  )[0]
}

/**
 * Lists the values of a fact that still hold, such as an allergy's reactions. Anybody may add a
 * value. Of the senders that gave it, only the one that has known the record longest takes it back,
 * and never by a copy or against another's action.
 */
export function upheldValues(claims: readonly Claim[], fact: string): string[] {
  const sinceMs = new Map(
    claims.toSorted((a, b) => b.firstMs - a.firstMs).map(({ by, firstMs }) => [by, firstMs]),
  )
  const all = claimsAbout(claims, fact).map((each) => ({ ...each, firstMs: sinceMs.get(each.by)! }))
  return [...groupBy(all, ({ value }) => value)].flatMap(([value, same]) => {
    const deciding = [originalClaim(same)!, ...same.filter(({ role }) => role === 'action')]
    const holds = deciding.some((each) => !each.isDropped || isSecondHand(each))
    return value && holds ? [value] : []
  })
}

/** How much a version counts. A higher standing wins a field, whatever the times. */
export const STANDING = { owner: 0, secondary: -1, lowest: -2 } as const

/**
 * Gives the standing of a version. A record is owned by the senders that act on it, or else by the
 * first that stated it. A version whose sender is not known counts as the owner's.
 */
export function ownerStanding({ by, role }: Stamp, claims: readonly Claim[]): number {
  if (role === 'copy') return STANDING.lowest
  if (!role || claims.length === 0) return STANDING.owner
  const owners = [originalClaim(claims), ...claims.filter((each) => each.role === 'action')]
  return owners.some((each) => each?.by === by) ? STANDING.owner : STANDING.secondary
}

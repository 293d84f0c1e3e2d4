/**
 * What each sender has said about the facts of a record that departments may dispute. A message
 * changes only its own sender's claims, so the order in which senders arrive leaves no trace.
 *
 * A claim is one value that one sender gave for a fact, such as `severe` for an allergy's severity.
 * It is dropped once that sender says otherwise. It carries its message's stamp: the times, the
 * sender (`by`), and the role in which that sender spoke.
 */
import { compare } from '../../clinical/json.ts'
import type { Claim, Role, Stamp, Stated } from './state.ts'
import { compareStamps } from './versions.ts'

/**
 * An `action` is what only an owner does, such as stopping a drug. A `statement` describes the
 * record, a `notice` is a filler's report of its own step, and a `copy` repeats another department.
 */
const ROLES_STRONGEST_FIRST: readonly Role[] = ['action', 'statement', 'notice', 'copy']
/** The value of a claim that only says that its sender has stated the fact, or has emptied it. */
const NO_VALUE = ''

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
    // No list says nothing about the fact. An empty list takes back the sender's values.
    if (values === undefined) continue
    // An interface engine may give all departments one name, so second-hand claims are kept apart.
    const isOfSender = (each: Claim): boolean =>
      each.fact === fact && each.by === stamp.by && isSecondHand(each) === isSecondHand(stamp)
    const restated = restateFact(claims.filter(isOfSender), stamp, fact, values)
    claims = [...claims.filter((each) => !isOfSender(each)), ...restated]
  }
  const keyOf = (each: Claim): string => [each.fact, each.by, each.role, each.value].join()
  return claims.sort((a, b) => compare(keyOf(a), keyOf(b)))
}

/**
 * Adds values to one sender's claims about a fact. Only those of its newest message stay in force.
 */
function restateFact(
  ofSender: readonly Claim[],
  stamp: Stamp,
  fact: string,
  values: readonly string[],
): Claim[] {
  const source = sourceStamp(stamp)
  const first = { firstMs: stamp.recorded ?? stamp.sent ?? 0, firstSentMs: stamp.sent ?? 0 }
  const newer = ofSender.filter((each) => compareStamps(each, source) > 0)
  const statedValues = new Set(values.length > 0 ? values : [NO_VALUE])
  // A message that arrives after a newer one adds its claims, but the newer values stay in force.
  const isLate = newer.length > 0
  const valuesInForce = isLate
    ? new Set(currentClaims(newer, fact).map(({ value }) => value))
    : statedValues
  const added = [...statedValues].map((value) => ({ fact, value, ...first, ...source }))
  // The repetitions of a value become one claim, with the last stamp and the first times.
  const repetitions = Map.groupBy([...ofSender, ...added], (each) => each.role + each.value)
  return [...repetitions.values()].map((same) => ({
    ...latestClaim(same)!,
    firstMs: Math.min(...same.map((each) => each.firstMs)),
    firstSentMs: Math.min(...same.map((each) => each.firstSentMs)),
    isDropped: valuesInForce.has(same[0]!.value) ? undefined : true,
  }))
}

export const claimsAbout = (claims: readonly Claim[], fact: string): Claim[] =>
  claims.filter((each) => each.fact === fact)

/** Lists the claims about a fact that their senders have not taken back. */
export const currentClaims = (claims: readonly Claim[], fact: string): Claim[] =>
  claimsAbout(claims, fact).filter((each) => !each.isDropped)

/** Returns the newest claim. Between equally new ones, it prefers one that is not dropped. */
export const latestClaim = (claims: readonly Claim[]): Claim | undefined =>
  claims
    .toSorted((a, b) => compareStamps(a, b) || Number(!a.isDropped) - Number(!b.isDropped))
    .at(-1)

/** The claim that the others repeat: the earliest in the strongest role. */
export function originalClaim(claims: readonly Claim[]): Claim | undefined {
  const weakness = ({ role }: Claim): number => ROLES_STRONGEST_FIRST.indexOf(role!)
  return claims.toSorted(
    (a, b) => weakness(a) - weakness(b) || a.firstMs - b.firstMs || a.firstSentMs - b.firstSentMs,
  )[0]
}

/**
 * Lists the values of a fact that still hold, such as an allergy's reactions. Anybody may add a
 * value. Of the senders that gave it, only the one that has known the record longest takes it back,
 * and never by a copy or against another's action.
 */
export function upheldValues(claims: readonly Claim[], fact: string): string[] {
  // For each sender, the time of its first claim about any fact. The earliest entry is set last.
  const firstMsBySender = new Map(
    claims.toSorted((a, b) => b.firstMs - a.firstMs).map(({ by, firstMs }) => [by, firstMs]),
  )
  const all = claimsAbout(claims, fact).map((each) => ({
    ...each,
    firstMs: firstMsBySender.get(each.by)!,
  }))
  return [...Map.groupBy(all, ({ value }) => value)].flatMap(([value, same]) => {
    const decidingClaims = [originalClaim(same)!, ...same.filter(({ role }) => role === 'action')]
    const holds = decidingClaims.some((each) => !each.isDropped || isSecondHand(each))
    return value !== NO_VALUE && holds ? [value] : []
  })
}

/** How much a version's sender counts. The higher authority wins a field, whatever the times. */
export const AUTHORITY = { owner: 0, secondary: -1, lowest: -2 } as const

/**
 * Gives the authority of a version's sender. A record is owned by the first sender in the strongest
 * role, and by all that act on it. A copy counts least.
 */
export function authorityOverRecord({ by, role }: Stamp, claims: readonly Claim[]): number {
  if (role === 'copy') return AUTHORITY.lowest
  // Without a role or any claim, nothing tells the senders apart, so the version counts in full.
  if (!role || claims.length === 0) return AUTHORITY.owner
  const owners = [originalClaim(claims), ...claims.filter((each) => each.role === 'action')]
  return owners.some((each) => each?.by === by) ? AUTHORITY.owner : AUTHORITY.secondary
}

/**
 * What each sender has said about the facts of a record that departments may dispute. A message
 * changes only its own sender's claims, so the order in which senders arrive leaves no trace.
 */
import { compare } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/group-by.ts'
import type { Claim, Role, Stamp, Stated } from './state.ts'
import { compareStamps } from './versions.ts'

const STRONGEST_FIRST: readonly Role[] = ['action', 'statement', 'notice', 'copy']

/** Whether it comes from a department that does not keep such records. */
export const isSecondHand = ({ role }: Stamp): boolean => role === 'notice' || role === 'copy'

export const stampIn = ({ by, role, recorded, sent, isInferred }: Stamp): Stamp => ({
  by,
  role,
  recorded,
  sent,
  isInferred,
})

export function withClaims(before: readonly Claim[], stamp: Stamp, stated: Stated): Claim[] {
  const source = stampIn(stamp)
  const first = { firstMs: stamp.recorded ?? stamp.sent ?? 0, firstSentMs: stamp.sent ?? 0 }
  let claims = [...before]
  for (const [fact, values] of Object.entries(stated)) {
    if (values === undefined) continue
    // An interface engine may give all departments one name.
    const isOwn = (each: Claim): boolean =>
      each.fact === fact && each.by === stamp.by && isSecondHand(each) === isSecondHand(stamp)
    const newer = claims.filter((each) => isOwn(each) && compareStamps(each, source) > 0)
    const said = new Set(values.length > 0 ? values : [''])
    const held = newer.length > 0 ? new Set(current(newer, fact).map(({ value }) => value)) : said
    const added = [...said].map((value) => ({ fact, value, ...first, ...source }))
    const equals = groupBy([...claims.filter(isOwn), ...added], (each) => each.role + each.value)
    const own = [...equals.values()].map((same) => ({
      ...latest(same)!,
      firstMs: Math.min(...same.map((each) => each.firstMs)),
      firstSentMs: Math.min(...same.map((each) => each.firstSentMs)),
      isDropped: !held.has(same[0]!.value) || undefined,
    }))
    claims = [...claims.filter((each) => !isOwn(each)), ...own]
  }
  const keyOf = (each: Claim): string => [each.fact, each.by, each.role, each.value].join()
  return claims.sort((a, b) => compare(keyOf(a), keyOf(b)))
}

export const about = (claims: readonly Claim[], fact: string): Claim[] =>
  claims.filter((each) => each.fact === fact)

export const current = (claims: readonly Claim[], fact: string): Claim[] =>
  about(claims, fact).filter((each) => !each.isDropped)

export const latest = (claims: readonly Claim[]): Claim | undefined =>
  claims
    .toSorted((a, b) => compareStamps(a, b) || Number(!a.isDropped) - Number(!b.isDropped))
    .at(-1)

/** The claim that the others repeat: the earliest in the strongest role. */
export function original(claims: readonly Claim[]): Claim | undefined {
  const place = ({ role }: Claim): number => STRONGEST_FIRST.indexOf(role!)
  return claims.toSorted(
    (a, b) => place(a) - place(b) || a.firstMs - b.firstMs || a.firstSentMs - b.firstSentMs,
  )[0]
}

/**
 * Anybody may add a value. Of the senders that gave it, only the one that has known the record
 * longest takes it back, and never by a copy or against another's action.
 */
export function upheld(claims: readonly Claim[], fact: string): string[] {
  const sinceMs = new Map(
    claims.toSorted((a, b) => b.firstMs - a.firstMs).map(({ by, firstMs }) => [by, firstMs]),
  )
  const all = about(claims, fact).map((each) => ({ ...each, firstMs: sinceMs.get(each.by)! }))
  return [...groupBy(all, ({ value }) => value)].flatMap(([value, same]) => {
    const deciding = [original(same)!, ...same.filter(({ role }) => role === 'action')]
    return value && deciding.some((each) => !each.isDropped || isSecondHand(each)) ? value : []
  })
}

/**
 * How much a version counts. A record is kept by the senders that act on it, or else by the first
 * that stated it. They have 0, as has a version whose sender is not known, and all others less.
 */
export function keeperStanding({ by, role }: Stamp, claims: readonly Claim[]): number {
  if (role === 'copy') return -2
  const keepers = [original(claims), ...claims.filter((each) => each.role === 'action')]
  return !role || claims.length === 0 || keepers.some((each) => each?.by === by) ? 0 : -1
}

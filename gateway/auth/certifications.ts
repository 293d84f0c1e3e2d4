/**
 * Decides what the gateway may certify for a caller. It changes only what it certified itself.
 *
 * The gateway and the administrators sign with the same key, so the ledger does not say who wrote a
 * row. The gateway therefore puts a keyed mark into the last minutes of each end date. A row without
 * that mark is an administrator's, and so is the absence of a row that was there before.
 */
import { hmacSha256 } from '../../primitives/hmac.ts'
import { LICENCES, ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { DAY_MS } from '../../primitives/time.ts'

/** What can be certified for an account. `readBack` lets it read its institution's own charts. */
export const FACTS = ['role', 'licence', 'readBack'] as const
export type Fact = (typeof FACTS)[number]

export interface Certification {
  readonly value: number
  readonly untilMs: number
}

/** The value of `readBack`, which is the membership of a group. */
export const MEMBER = 1
/** Certifications lapse after this, unless the caller returns. */
const CERTIFIED_MS = 30 * DAY_MS
/**
 * The span within which an end date carries its mark, about 17 minutes. One in this many of the
 * administrators' end dates looks marked by chance.
 */
const MARK_RANGE_MS = 2 ** 20

/** What is certified for an account on the ledger now, expired or not. */
export type Held = Readonly<Partial<Record<Fact, Certification | undefined>>>
/** The value that each fact should have, or undefined if the caller should not have it. */
export type Wanted = Readonly<Record<Fact, number | undefined>>

export const wantedFor = (role: Role | undefined, readBack: boolean): Wanted => ({
  role: role && ROLES[role],
  licence: role && LICENCES.active,
  readBack: readBack ? MEMBER : undefined,
})

export interface History {
  /** The facts that the account has had. If one is missing now, an administrator withdrew it. */
  readonly granted: readonly Fact[]
  /** What release 0.2.0 last certified, which has no mark. */
  readonly unmarked: { readonly values: Wanted; readonly untilMs: number }
}

export interface Plan {
  /** Set if an administrator has ended this fact. The caller is refused, and nothing changes. */
  readonly ended?: 'role' | 'licence'
  /** The entries to write into `Held`. An undefined certification removes the fact. */
  readonly changes: readonly (readonly [Fact, Certification | undefined])[]
  /** `History.granted` after the changes. */
  readonly granted: readonly Fact[]
}

/**
 * Compares what an account holds with what its caller should have. `key` is a secret of the gateway
 * for this one account.
 */
export function planCertifications(
  key: Uint8Array,
  { held, wanted, history }: { held: Held; wanted: Wanted; history: History },
  nowMs: number,
): Plan {
  const isByGateway = (fact: Fact, { value, untilMs }: Certification): boolean =>
    isMarked(key, fact, { value, untilMs }) ||
    (untilMs === history.unmarked.untilMs && value === history.unmarked.values[fact])
  /** Whether an administrator lapsed the licence, or withdrew a wanted fact or let it expire. */
  const hasEnded = (fact: Fact): boolean => {
    const certified = held[fact]
    if (fact === 'licence' && certified?.value === LICENCES.lapsed) return true
    if (wanted[fact] === undefined) return false
    if (certified === undefined) return history.granted.includes(fact)
    return certified.untilMs <= nowMs && !isByGateway(fact, certified)
  }
  /**
   * Whether a wanted fact must be written. A missing one is written unless it was withdrawn. The
   * gateway's own is written again if its value differs, or half of its time is over.
   */
  const isDue = (fact: Fact, value: number): boolean => {
    const certified = held[fact]
    if (certified === undefined) return !history.granted.includes(fact)
    if (!isByGateway(fact, certified)) return false
    return certified.value !== value || certified.untilMs - nowMs < CERTIFIED_MS / 2
  }
  const ended = (['role', 'licence'] as const).find(hasEnded)
  if (ended !== undefined) return { ended, changes: [], granted: history.granted }

  const changes: [Fact, Certification | undefined][] = []
  const granted = new Set(history.granted)
  for (const fact of FACTS) {
    const certified = held[fact]
    const value = wanted[fact]
    if (value === undefined) {
      // Turning `readBack` off must also end a membership that an administrator has restored.
      const isTurnedOff = fact === 'readBack' && granted.has(fact)
      const mustRemove = certified !== undefined && (isByGateway(fact, certified) || isTurnedOff)
      if (!mustRemove) continue
      changes.push([fact, undefined])
      granted.delete(fact)
      continue
    }
    const untilMs = markedTime(key, fact, value, nowMs + CERTIFIED_MS - MARK_RANGE_MS)
    if (isDue(fact, value)) changes.push([fact, { value, untilMs }])
    granted.add(fact)
  }
  return { changes, granted: FACTS.filter((fact) => granted.has(fact)) }
}

export const isMarked = (key: Uint8Array, fact: Fact, { value, untilMs }: Certification): boolean =>
  untilMs === markedTime(key, fact, value, untilMs)

/** The one marked time in the range that holds `timeMs`. */
function markedTime(key: Uint8Array, fact: Fact, value: number, timeMs: number): number {
  const startMs = timeMs - (timeMs % MARK_RANGE_MS)
  const mac = Buffer.from(hmacSha256(key, Buffer.from(`${fact} ${value} ${startMs}`)))
  return startMs + (mac.readUInt32BE() % MARK_RANGE_MS)
}

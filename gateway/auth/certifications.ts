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
export const CREDENTIAL_KINDS = ['role', 'licence', 'readBack'] as const
export type CredentialKind = (typeof CREDENTIAL_KINDS)[number]

export interface Certification {
  readonly value: number
  readonly untilMs: number
}

/** The value of `readBack`, which is the membership of a group. */
export const READ_BACK_VALUE = 1
/** Certifications lapse after this, unless the caller returns. */
const CERTIFIED_MS = 30 * DAY_MS
/**
 * The span within which an end date carries its mark, about 17 minutes. One in this many of the
 * administrators' end dates looks marked by chance.
 */
const MARK_RANGE_MS = 2 ** 20

/** What is certified for an account on the ledger now, expired or not. */
export type CertifiedCredentials = Readonly<
  Partial<Record<CredentialKind, Certification | undefined>>
>
/** The value that each credential should have, or undefined if the caller should not have it. */
export type WantedCredentials = Readonly<Record<CredentialKind, number | undefined>>

/** A caller with a role should also have an active licence. One without should have neither. */
export const wantedFor = (role: Role | undefined, readBack: boolean): WantedCredentials => ({
  role: role && ROLES[role],
  licence: role && LICENCES.active,
  readBack: readBack ? READ_BACK_VALUE : undefined,
})

export interface History {
  /**
   * The credentials that the account has had. An administrator withdrew any that is missing now.
   */
  readonly granted: readonly CredentialKind[]
  /** What release 0.2.0 last certified, which has no mark. */
  readonly unmarked: { readonly values: WantedCredentials; readonly untilMs: number }
}

export interface Plan {
  /** Set if an administrator has ended this one. The caller is refused, and nothing changes. */
  readonly ended?: 'role' | 'licence'
  /** The certifications to write. An undefined one removes the credential. */
  readonly changes: readonly (readonly [CredentialKind, Certification | undefined])[]
  /** `History.granted` after the changes. */
  readonly granted: readonly CredentialKind[]
}

/**
 * Compares what an account holds with what its caller should have. `key` is a secret of the gateway
 * for this one account.
 */
export function planCertifications(
  key: Uint8Array,
  {
    held: onLedger,
    wanted,
    history,
  }: { held: CertifiedCredentials; wanted: WantedCredentials; history: History },
  nowMs: number,
): Plan {
  const isByGateway = (credential: CredentialKind, { value, untilMs }: Certification): boolean =>
    isMarked(key, credential, { value, untilMs }) ||
    (untilMs === history.unmarked.untilMs && value === history.unmarked.values[credential])
  /**
   * Whether an administrator lapsed the licence, or withdrew a wanted credential or let it expire.
   */
  const hasEnded = (credential: CredentialKind): boolean => {
    const certified = onLedger[credential]
    if (credential === 'licence' && certified?.value === LICENCES.lapsed) return true
    if (wanted[credential] === undefined) return false
    if (certified === undefined) return history.granted.includes(credential)
    return certified.untilMs <= nowMs && !isByGateway(credential, certified)
  }
  /**
   * Whether a wanted credential must be written. A missing one is written unless it was withdrawn.
   * The gateway's own is written again if its value differs, or half of its time is over.
   */
  const isDue = (credential: CredentialKind, value: number): boolean => {
    const certified = onLedger[credential]
    if (certified === undefined) return !history.granted.includes(credential)
    if (!isByGateway(credential, certified)) return false
    return certified.value !== value || certified.untilMs - nowMs < CERTIFIED_MS / 2
  }
  const ended = (['role', 'licence'] as const).find(hasEnded)
  if (ended !== undefined) return { ended, changes: [], granted: history.granted }

  const changes: [CredentialKind, Certification | undefined][] = []
  const granted = new Set(history.granted)
  for (const credential of CREDENTIAL_KINDS) {
    const certified = onLedger[credential]
    const value = wanted[credential]
    if (value === undefined) {
      // Turning `readBack` off must also end a membership that an administrator has restored.
      const isTurnedOff = credential === 'readBack' && granted.has(credential)
      const mustRemove =
        certified !== undefined && (isByGateway(credential, certified) || isTurnedOff)
      if (!mustRemove) continue
      changes.push([credential, undefined])
      granted.delete(credential)
      continue
    }
    const untilMs = markedTime(key, credential, value, nowMs + CERTIFIED_MS - MARK_RANGE_MS)
    if (isDue(credential, value)) changes.push([credential, { value, untilMs }])
    granted.add(credential)
  }
  return { changes, granted: CREDENTIAL_KINDS.filter((credential) => granted.has(credential)) }
}

/** Whether a certification's end date carries the gateway's keyed mark. */
export const isMarked = (
  key: Uint8Array,
  credential: CredentialKind,
  { value, untilMs }: Certification,
): boolean => untilMs === markedTime(key, credential, value, untilMs)

/** The one marked time in the range that holds `timeMs`. */
function markedTime(
  key: Uint8Array,
  credential: CredentialKind,
  value: number,
  timeMs: number,
): number {
  const startMs = timeMs - (timeMs % MARK_RANGE_MS)
  const mac = Buffer.from(hmacSha256(key, Buffer.from(`${credential} ${value} ${startMs}`)))
  return startMs + (mac.readUInt32BE() % MARK_RANGE_MS)
}

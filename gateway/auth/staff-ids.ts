/**
 * Finds the profile id of a member of staff. A person keeps her id, and so her account, when the
 * operator changes `openId.idClaim`: her first token after the change joins the old value to the new.
 */
import type { JWTPayload } from 'jose'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { unauthenticated } from '../core/refusal.ts'
import { callersOf, wasEnrolled } from './enrolled.ts'

/** The profile behind a claim key, which is the issuer, a claim and that claim's value. */
interface ClaimEntry {
  readonly profile: string
  /** The newer claim key that took this one over. Someone else may get the old value later. */
  readonly successor?: string
}

const VALUE_CHARACTERS_MAX = 512

/** Reads a claim by a dotted path. The whole path is tried first, as a name may hold dots too. */
export const claimAt = (claims: JWTPayload, path: string): unknown =>
  claims[path] ??
  path.split('.').reduce<unknown>((value, key) => (value as JWTPayload | undefined)?.[key], claims)

export class StaffIds {
  readonly #context: GatewayContext
  readonly #profileByClaimKey = new Map<string, string>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async idOf(claims: JWTPayload): Promise<string> {
    const { idClaim } = this.#context.config.openId!
    const currentKey = this.#requireClaimKey(claims, idClaim, 'which openId.idClaim names')
    const profile =
      this.#profileByClaimKey.get(currentKey) ??
      (await this.#context.locks.run('staff ids', () => this.#resolve(claims, currentKey)))
    this.#profileByClaimKey.set(currentKey, profile)
    return profile
  }

  /** Finds the person's profile by the present claim or an earlier one, and remembers it. */
  async #resolve(claims: JWTPayload, currentKey: string): Promise<string> {
    const context = this.#context
    const { issuer, idClaim } = context.config.openId!
    // Issuer → the claims that have identified its people, newest first.
    const history = await context.store<string[]>('id-claims', NO_PATIENTS)
    const usedClaims = (await history.get(issuer)) ?? ['sub']
    // If only `sub` has ever identified people, there is nothing to join.
    if (idClaim === 'sub' && usedClaims.length === 1) return currentKey
    const earlierClaims = usedClaims.filter((claim) => claim !== idClaim)
    if (usedClaims[0] !== idClaim) await history.put(issuer, [idClaim, ...earlierClaims])

    const entries = await context.store<ClaimEntry>('staff-ids', NO_PATIENTS)
    const currentEntry = await this.#findEntry(currentKey)
    if (currentEntry !== undefined) return currentEntry.profile
    // She takes over the profile of the newest earlier claim that nobody else has taken over.
    // Without one, she gets a new profile.
    let profile = currentKey
    for (const claim of earlierClaims) {
      const formerKey = this.#requireClaimKey(claims, claim, 'which identified people here before')
      const formerEntry = await this.#findEntry(formerKey)
      if (formerEntry === undefined) continue
      const isTakenByAnother =
        formerEntry.successor !== undefined && formerEntry.successor !== currentKey
      if (isTakenByAnother) continue
      await entries.put(formerKey, { ...formerEntry, successor: currentKey })
      profile = formerEntry.profile
      break
    }
    await entries.put(currentKey, { profile })
    return profile
  }

  /** Finds a claim key's entry. A caller that was enrolled under the key is its own profile. */
  async #findEntry(claimKey: string): Promise<ClaimEntry | undefined> {
    const context = this.#context
    const entries = await context.store<ClaimEntry>('staff-ids', NO_PATIENTS)
    const stored = await entries.get(claimKey)
    if (stored !== undefined) return stored
    const callers = await callersOf(context)
    const isCaller = (await callers.get(claimKey)) !== undefined
    return isCaller || (await wasEnrolled(context, claimKey)) ? { profile: claimKey } : undefined
  }

  /** Builds the claim key from the token, or throws. `why` ends the message of that error. */
  #requireClaimKey(claims: JWTPayload, claim: string, why: string): string {
    const { issuer } = this.#context.config.openId!
    const claimValue = claimAt(claims, claim)
    const value = Number.isSafeInteger(claimValue) ? String(claimValue) : claimValue
    if (typeof value !== 'string' || value === '' || value.length > VALUE_CHARACTERS_MAX)
      throw unauthenticated(`the token needs one value in the claim ${claim}, ${why}`)
    return claim === 'sub' ? `staff ${issuer} ${value}` : `staff:${claim} ${issuer} ${value}`
  }
}

/**
 * Finds the profile id of a member of staff. A person keeps her id, and so her account, when the
 * operator changes `openId.idClaim`: her first token after the change joins the old value to the new.
 */
import type { JWTPayload } from 'jose'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { unauthenticated } from '../core/refusal.ts'
import { callersOf, wasEnrolled } from './enrolled.ts'

/** Stored under what a claim calls the person. */
interface Naming {
  readonly profile: string
  /** The newer naming that took this one over. Someone else may get the old value later. */
  readonly successor?: string
}

const VALUE_CHARACTERS_MAX = 512

/** A claim's own name may hold dots, as a URL does. */
export const claimAt = (claims: JWTPayload, path: string): unknown =>
  claims[path] ??
  path.split('.').reduce<unknown>((value, key) => (value as JWTPayload | undefined)?.[key], claims)

export class StaffIds {
  readonly #context: GatewayContext
  readonly #profiles = new Map<string, string>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async idOf(claims: JWTPayload): Promise<string> {
    const { idClaim } = this.#context.config.openId!
    const own = this.#namingOf(claims, idClaim, 'which openId.idClaim names')
    const profile =
      this.#profiles.get(own) ??
      (await this.#context.locks.run('staff ids', () => this.#resolve(claims, own)))
    this.#profiles.set(own, profile)
    return profile
  }

  async #resolve(claims: JWTPayload, own: string): Promise<string> {
    const context = this.#context
    const { issuer, idClaim } = context.config.openId!
    // Issuer → the claims that have identified its people, newest first.
    const history = await context.store<string[]>('id-claims', NO_PATIENTS)
    const used = (await history.get(issuer)) ?? ['sub']
    if (idClaim === 'sub' && used.length === 1) return own
    const earlier = used.filter((claim) => claim !== idClaim)
    if (used[0] !== idClaim) await history.put(issuer, [idClaim, ...earlier])

    const namings = await context.store<Naming>('staff-ids', NO_PATIENTS)
    const known = await this.#find(own)
    if (known !== undefined) return known.profile
    let profile = own
    for (const claim of earlier) {
      const former = this.#namingOf(claims, claim, 'which identified people here before')
      const found = await this.#find(former)
      if (found === undefined || (found.successor ?? own) !== own) continue
      await namings.put(former, { ...found, successor: own })
      profile = found.profile
      break
    }
    await namings.put(own, { profile })
    return profile
  }

  async #find(naming: string): Promise<Naming | undefined> {
    const context = this.#context
    const stored = await (await context.store<Naming>('staff-ids', NO_PATIENTS)).get(naming)
    if (stored !== undefined) return stored
    const isCaller = (await (await callersOf(context)).get(naming)) !== undefined
    return isCaller || (await wasEnrolled(context, naming)) ? { profile: naming } : undefined
  }

  #namingOf(claims: JWTPayload, claim: string, why: string): string {
    const { issuer } = this.#context.config.openId!
    const stated = claimAt(claims, claim)
    const value = Number.isSafeInteger(stated) ? String(stated) : stated
    if (typeof value !== 'string' || value === '' || value.length > VALUE_CHARACTERS_MAX)
      throw unauthenticated(`the token needs one value in the claim ${claim}, ${why}`)
    return claim === 'sub' ? `staff ${issuer} ${value}` : `staff:${claim} ${issuer} ${value}`
  }
}

/** The part of a wallet that remembers the people whom its owner guards or represents. */
import { equalBytes, toHex } from '../primitives/bytes.ts'
import { createTagDictionary, TAG_LIMITS } from '../privacy/tags.ts'
import type { TagDictionary, TagMeaning } from '../privacy/tags.ts'
import { clientError } from './errors.ts'
import type { Holder } from './wallet-holder.ts'

export const WARD_LIMITS = { wardsMax: 1024, labelMax: 64 } as const

/** One account of another person. Only the ledger says whether the wallet may still act for it. */
export interface Ward {
  /** The owner's name for the person. All of one person's accounts have the same. */
  readonly label: string
  /** The name and birth date that the person's hospital gave to her representative. */
  readonly holder?: Holder
  readonly account: Uint8Array
  /** The institution that enrolled the account. */
  readonly member: number
  /** The wallet's own account that acts for it. */
  readonly relation: number
  /** Only a representative gets it. */
  readonly tagKey?: Uint8Array
}

export interface WardState extends Ward {
  readonly meanings?: readonly TagMeaning[]
}

const invalid = (field: string, rule: string): Error =>
  clientError('CLIENT_WALLET_INVALID', { details: { field: `wards.${field}`, rule } })

/** Returns the label trimmed. Throws `CLIENT_WALLET_INVALID`. */
export function checkLabel(label: unknown): string {
  const trimmed = typeof label === 'string' ? label.trim() : ''
  if (trimmed === '' || trimmed.length > WARD_LIMITS.labelMax || /[\p{Cc}\p{Cs}]/u.test(trimmed))
    throw invalid('label', `must be one line of 1 to ${WARD_LIMITS.labelMax} characters`)
  return trimmed
}

export class Wards {
  readonly #wards = new Map<string, Ward>()
  readonly #dictionaries = new Map<string, TagDictionary>()

  list(): Ward[] {
    return [...this.#wards.values()]
  }

  /** The accounts with this label, whatever its case. */
  named(label: string): Ward[] {
    const wanted = label.trim().toLowerCase()
    return this.list().filter((each) => each.label.toLowerCase() === wanted)
  }

  /** Adds an account or changes its label. A tag key and its meanings stay unless another is given. */
  set({ meanings = [], ...ward }: WardState): void {
    const id = toHex(ward.account)
    const before = this.#wards.get(id)
    const tagKey = ward.tagKey ?? before?.tagKey
    if (ward.account.length !== 32) throw invalid('account', 'must be 32 bytes')
    if (tagKey !== undefined && tagKey.length !== TAG_LIMITS.keyBytes)
      throw invalid('tagKey', `must be ${TAG_LIMITS.keyBytes} bytes`)
    if (before === undefined && this.#wards.size >= WARD_LIMITS.wardsMax)
      throw invalid('account', `must be one of at most ${WARD_LIMITS.wardsMax}`)
    this.#wards.set(id, {
      ...before,
      ...ward,
      label: checkLabel(ward.label),
      ...(tagKey && { tagKey }),
    })
    if (tagKey === undefined) return
    if (before?.tagKey === undefined || !equalBytes(before.tagKey, tagKey))
      this.#dictionaries.set(id, createTagDictionary(tagKey))
    for (const meaning of meanings) this.#dictionaries.get(id)!.add(meaning)
  }

  /** Forgets the account with its tag key. */
  remove(account: Uint8Array): void {
    this.#wards.delete(toHex(account))
    this.#dictionaries.delete(toHex(account))
  }

  /** Undefined without the account's tag key. It remembers meanings as they are used. */
  tags(account: Uint8Array): TagDictionary | undefined {
    return this.#dictionaries.get(toHex(account))
  }
}

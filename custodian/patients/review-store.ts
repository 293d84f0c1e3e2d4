/**
 * The custodian's queue of doubtful identities, and what it has checked at other institutions.
 * Both are encrypted, and neither is in the backup on the network.
 */
import { randomBytes } from 'node:crypto'
import { toHex } from '../../primitives/bytes.ts'
import {
  array,
  decode,
  encode,
  fixedBytes,
  oneOf,
  optional,
  struct,
  text,
  u32,
  u64,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { foundBy, IndexedFiles, type Folder, type StoreLayout } from '../lookup/indexed-files.ts'
import { identitySchema, identityTerms } from '../../custodian-api/patients/patient-identity.ts'
import { accountList } from './patient-store.ts'

const id32 = fixedBytes(32)
const VALUE_BYTES_MAX = 8 * 1024 * 1024
const many = { max: 1_000_000 }

export const REVIEW_REASONS = ['duplicate', 'deceased', 'deceased-elsewhere', 'disputed'] as const
export type ReviewReason = (typeof REVIEW_REASONS)[number]

const doubtFields = {
  reason: oneOf(...REVIEW_REASONS),
  /** What a decision applies to: a card, an account or, for a dispute, the claim. */
  about: id32,
  /** Null until the person is enrolled. */
  account: optional(id32),
  identity: identitySchema,
  /** This institution's other accounts with one of the identifiers. */
  others: accountList,
}
export const doubt = struct(doubtFields)
export type Doubt = Infer<typeof doubt>

export const REVIEW_ID_BYTES = 6
export const reviewId = fixedBytes(REVIEW_ID_BYTES)
export const reviewDecision = oneOf('approved', 'rejected')
export type ReviewDecision = Infer<typeof reviewDecision>

export const review = struct({
  /** Random, because it appears in errors and logs. */
  id: reviewId,
  ...doubtFields,
  status: oneOf('pending', 'approved', 'rejected'),
  openedMs: u64,
  decidedMs: optional(u64),
})
export type Review = Infer<typeof review>
export const reviewList = array(review, many)

export const identityCheck = struct({
  /** The identifiers, as terms, that were looked up at the other institutions. */
  terms: array(text({ max: 2048 }), many),
  /** The claims sent for the account. Only this maps a dispute to it. */
  claims: array(struct({ claim: id32, member: u32 }), many),
})
export type IdentityCheck = Infer<typeof identityCheck>
export const accountIds = array(id32, many)

/** A decision covers these identifiers and this reason, and no others. */
function keyOf({ reason, about, identity }: Doubt): Uint8Array {
  const terms = reason === 'disputed' ? [] : identityTerms(identity)
  return sha256(new TextEncoder().encode(JSON.stringify([reason, [...about], terms])))
}

const REVIEWS: StoreLayout<null> = {
  name: 'reviews',
  valueBytesMax: VALUE_BYTES_MAX,
  describe(value) {
    const { id, account, others } = decodeReview(value)
    return foundBy([id, ...(account ? [account] : []), ...others])
  },
}
const CHECKS: StoreLayout<null> = {
  name: 'identity-checks',
  valueBytesMax: VALUE_BYTES_MAX,
  describe: (value) => foundBy(decode(identityCheck, value).claims.map(({ claim }) => claim)),
}

export class ReviewStore {
  readonly stores: readonly IndexedFiles[]
  readonly #reviews: IndexedFiles
  readonly #checks: IndexedFiles
  readonly #lock = new KeyedLock()

  constructor(folder: Folder, masterKey: Uint8Array) {
    this.#reviews = new IndexedFiles(folder, REVIEWS, masterKey)
    this.#checks = new IndexedFiles(folder, CHECKS, masterKey)
    this.stores = [this.#reviews, this.#checks]
  }

  async start(): Promise<void> {
    await this.#reviews.start()
    await this.#checks.start()
  }

  /** The review of this doubt, which is added to the queue unless it is there already. */
  open(raised: Doubt, nowMs: number): Promise<Review> {
    return this.#lock.run('reviews', async () => {
      const known = await this.#reviews.get(keyOf(raised))
      const earlier = known === undefined ? undefined : decodeReview(known)
      if (earlier !== undefined && (earlier.account !== null || raised.account === null))
        return earlier
      const id = new Uint8Array(randomBytes(REVIEW_ID_BYTES))
      const fresh = { id, status: 'pending', openedMs: BigInt(nowMs), decidedMs: null } as const
      return this.#put({ ...fresh, ...raised, ...earlier, account: raised.account })
    })
  }

  /** Oldest first. */
  async list(): Promise<Review[]> {
    const all: Review[] = []
    for await (const { value } of this.#reviews.entries()) all.push(decodeReview(value))
    return all.sort((a, b) => Number(a.openedMs - b.openedMs))
  }

  /** Undefined if there is no such review. A later decision replaces an earlier one. */
  decide(id: Uint8Array, status: ReviewDecision, nowMs: number): Promise<Review | undefined> {
    return this.#lock.run('reviews', async () => {
      const [key] = await this.#reviews.first(toHex(id), 1)
      const stored = key && (await this.#reviews.get(key))
      const found = stored && decodeReview(stored)
      if (found === undefined || found.status === status) return found
      return this.#put({ ...found, status, decidedMs: BigInt(nowMs) })
    })
  }

  async check(account: Uint8Array): Promise<IdentityCheck> {
    const known = await this.#checks.get(account)
    return known === undefined ? { terms: [], claims: [] } : decode(identityCheck, known)
  }

  keepCheck(account: Uint8Array, check: IdentityCheck): Promise<void> {
    return this.#checks.put(account, encode(identityCheck, check))
  }

  /** The account for which a claim was sent. */
  async claimant(claim: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.#checks.first(toHex(claim), 1))[0]
  }

  /** Also destroys other people's reviews that name these accounts: they hold their identifiers. */
  async erase(accounts: readonly Uint8Array[], onDamaged: (error: unknown) => void): Promise<void> {
    for (const account of accounts) await this.#checks.delete(account)
    await this.#lock.run('reviews', async () => {
      for await (const { id } of this.#reviews.find(accounts.map(toHex), onDamaged))
        await this.#reviews.delete(id)
    })
  }

  async #put(value: Review): Promise<Review> {
    await this.#reviews.put(keyOf(value), encode(review, value))
    return value
  }
}

const decodeReview = (bytes: Uint8Array): Review =>
  decode(review, bytes, { maxBytes: VALUE_BYTES_MAX })

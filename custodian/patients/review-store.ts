/**
 * The custodian's queue of doubtful identities, and what it has checked at other institutions.
 * Both are encrypted, and neither is in the backup on the network.
 *
 * A doubt is a reason to ask staff who a patient is, and a review is a queued doubt with their
 * decision. A claim here is a notice that asks a patient at another institution whether an account
 * is hers.
 */
import { randomBytes } from 'node:crypto'
import { toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { foundBy, IndexedFiles, type Folder, type StoreLayout } from '../lookup/indexed-files.ts'
import { identityTerms } from '../../custodian-api/patients/patient-identity.ts'
import {
  type Doubt,
  REVIEW_ID_BYTES,
  type ReviewDecision,
  review,
  type Review,
  identityCheck,
  type IdentityCheck,
} from '../../custodian-api/patients/identity-reviews.ts'

const VALUE_BYTES_MAX = 8 * 1024 * 1024

/**
 * Computes a review's storage key, so that a decision covers these identifiers and this reason, and
 * no others.
 */
function reviewKey({ reason, about, identity }: Doubt): Uint8Array {
  const ignoresIdentifiers = reason === 'disputed' || reason === 'erased-merge'
  const terms = ignoresIdentifiers ? [] : identityTerms(identity)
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
  /** Grows with every change of the queue. */
  revision = 0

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
      const storedBytes = await this.#reviews.get(reviewKey(raised))
      const earlier = storedBytes === undefined ? undefined : decodeReview(storedBytes)
      // A review that was opened before her enrolment gets her account, and keeps all else.
      const gainsAccount = earlier?.account === null && raised.account !== null
      if (earlier !== undefined && !gainsAccount) return earlier
      const id = new Uint8Array(randomBytes(REVIEW_ID_BYTES))
      const defaults = { id, status: 'pending', openedMs: BigInt(nowMs), decidedMs: null } as const
      return this.#put({ ...defaults, ...raised, ...earlier, account: raised.account })
    })
  }

  /** Lists all reviews, oldest first. */
  async list(): Promise<Review[]> {
    const all: Review[] = []
    for await (const { value } of this.#reviews.entries()) all.push(decodeReview(value))
    return all.sort((a, b) => Number(a.openedMs - b.openedMs))
  }

  /** Finds a review by its id, which is random and is not its storage key. */
  async find(id: Uint8Array): Promise<Review | undefined> {
    const [key] = await this.#reviews.first(toHex(id), 1)
    if (key === undefined) return undefined
    const storedBytes = await this.#reviews.get(key)
    return storedBytes === undefined ? undefined : decodeReview(storedBytes)
  }

  remove(outdated: Doubt): Promise<void> {
    return this.#lock.run('reviews', async () => {
      await this.#reviews.delete(reviewKey(outdated))
      this.revision++
    })
  }

  /**
   * Records a decision, and returns the review. Undefined if there is no such review. A later
   * decision replaces an earlier one.
   */
  decide(id: Uint8Array, status: ReviewDecision, nowMs: number): Promise<Review | undefined> {
    return this.#lock.run('reviews', async () => {
      const storedReview = await this.find(id)
      if (storedReview === undefined || storedReview.status === status) return storedReview
      return this.#put({ ...storedReview, status, decidedMs: BigInt(nowMs) })
    })
  }

  /**
   * Reads which of an account's identifiers were checked at other institutions, and the claims sent
   * for it.
   */
  async check(account: Uint8Array): Promise<IdentityCheck> {
    const storedBytes = await this.#checks.get(account)
    return storedBytes === undefined
      ? { terms: [], claims: [] }
      : decode(identityCheck, storedBytes)
  }

  /** Replaces what `check` returns for this account. */
  keepCheck(account: Uint8Array, check: IdentityCheck): Promise<void> {
    return this.#checks.put(account, encode(identityCheck, check))
  }

  /** The account for which a claim was sent. */
  async claimant(claim: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.#checks.first(toHex(claim), 1))[0]
  }

  /**
   * Destroys these accounts' checks and reviews. Other people's reviews that name them go too,
   * because they hold their identifiers.
   */
  async erase(accounts: readonly Uint8Array[], onDamaged: (error: unknown) => void): Promise<void> {
    for (const account of accounts) await this.#checks.delete(account)
    await this.#lock.run('reviews', async () => {
      for await (const { id } of this.#reviews.find(accounts.map(toHex), onDamaged)) {
        await this.#reviews.delete(id)
        this.revision++
      }
    })
  }

  async #put(value: Review): Promise<Review> {
    await this.#reviews.put(reviewKey(value), encode(review, value))
    this.revision++
    return value
  }
}

const decodeReview = (bytes: Uint8Array): Review =>
  decode(review, bytes, { maxBytes: VALUE_BYTES_MAX })

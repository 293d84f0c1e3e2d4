import { equalBytes } from '../primitives/bytes.ts'
import { hkdfSha256 } from '../primitives/hmac.ts'
import type { Random } from '../primitives/ports.ts'
import { createTagDictionary, type TagDictionary, type TagMeaning } from '../privacy/tags.ts'
import { keysFromSeeds, type Account, type AccountKeys } from './account.ts'
import { clientError } from './errors.ts'
import { webRandom } from './platform.ts'
import { checkHolder, type Holder } from './wallet-holder.ts'
import { Wards } from './wallet-wards.ts'

/** Lengths in bytes, and the most relations one wallet file holds. */
export const WALLET_LIMITS = { seedBytes: 32, tagKeyBytes: 32, relationsMax: 1024, meaningsMax: 100_000 } as const

/** What a wallet knows about one custodian relation. */
export interface Relation {
  readonly index: number
  /** Number of the member institution on the other side. */
  readonly member: number
  /** The keys of the account come from it. Drawn for this relation alone. */
  readonly seed: Uint8Array
  /** One for each rotation of the keys, oldest first. The last gives the present keys; `seed` still identifies the relation. */
  readonly laterSeeds?: readonly Uint8Array[]
  /** The pseudonymous account of this relation, once the institution has enrolled it. */
  readonly account?: Uint8Array
  /** The ledger has proven that the account was enrolled with this relation's keys alone: `checkAccount`. */
  readonly accountChecked?: true
  /** Opens the tags of this relation. Random, shared with the custodian only; undefined once erased, and after a restore from a backup. */
  readonly tagKey?: Uint8Array
  /** These keys replace those of an existing account, by a recovery or a hand-over. The portal sets it for every patient's own account. */
  readonly recovered?: true
  /** The account was made only to act for other people, and has no chart. */
  readonly acting?: true
}

/**
 * A person's keys. Every relation draws its own, so that no two institutions see a common one (DESIGN §5.12), and whoever has an older copy of the wallet, a thief or the person after a restore, neither has the
 * keys of later relations nor makes them again. Destroying a tag key erases what its tags mean, whoever still has the seed.
 */
export interface Wallet {
  readonly chain: Uint8Array
  readonly relations: readonly Relation[]
  /** The name that the person's consents tell their grantees. */
  readonly holder: Holder | undefined
  /** The people whom the person guards or represents. */
  readonly wards: Wards
  /** Throws `CLIENT_WALLET_INVALID`. */
  setHolder(holder: Holder | undefined): void
  /** The keys of relation `index`; the same for the same seed and chain. */
  keys(index: number): AccountKeys
  /** Begins the relation with a member: next index, fresh keys, fresh tag key unless the member gave one. */
  addRelation(member: number, tagKey?: Uint8Array): Relation
  /** Draws keys that are to replace those of an account at `member`. The relation has no tag key until `setTagKey`. */
  addRecovery(member: number): Relation
  /** Draws the keys of an account at `member` that only acts for other people. It never gets a tag key. */
  addActing(member: number): Relation
  /** Gives a relation the tag key that it lacks. Throws `CLIENT_WALLET_INVALID` if it has another. */
  setTagKey(index: number, tagKey: Uint8Array): void
  /** Records the account that the institution has enrolled for relation `index`. That it was enrolled with these keys alone, only `checkAccount` knows; from then on the relation keeps it: without its id nobody could revoke there. */
  setAccount(index: number, account: Uint8Array, options?: { readonly checked?: boolean }): void
  /** The signing account of relation `index`. Throws `CLIENT_WALLET_INVALID` while it has none. */
  account(index: number): Account
  /** The dictionary of relation `index`; it remembers meanings as they are used. Throws `CLIENT_WALLET_INVALID` without a tag key. */
  tags(index: number): TagDictionary
  /** Forgets the tag key and the meanings of relation `index` for good. */
  eraseTagKey(index: number): void
}

/** What a relation can be restored from. */
export interface RelationState extends Relation {
  readonly meanings?: readonly TagMeaning[]
}

/** A wallet for one chain. Throws `CLIENT_WALLET_INVALID`. */
export function createWallet(options: { readonly chain: Uint8Array; readonly relations?: readonly RelationState[] }, random: Random = webRandom): Wallet {
  return new SeedWallet(options.chain, options.relations ?? [], random)
}

class SeedWallet implements Wallet {
  readonly chain: Uint8Array
  readonly wards: Wards = new Wards()
  readonly #random: Random
  readonly #relations: Relation[]
  readonly #dictionaries = new Map<number, TagDictionary>()
  #holder: Holder | undefined

  constructor(chain: Uint8Array, relations: readonly RelationState[], random: Random) {
    checkLength('chain', chain, 32)
    if (relations.some(({ index }, at) => index !== at)) throw invalid('relations', 'must be numbered 0, 1, … in order')
    this.chain = chain
    this.#random = random
    this.#relations = relations.map(({ meanings: _, ...relation }) => relation)
    for (const { index, seed, tagKey, meanings } of relations) {
      checkLength(`relations[${index}].seed`, seed, WALLET_LIMITS.seedBytes)
      if (tagKey === undefined) continue
      checkLength(`relations[${index}].tagKey`, tagKey, WALLET_LIMITS.tagKeyBytes)
      this.#dictionaries.set(index, createTagDictionary(tagKey, meanings))
    }
  }

  get relations(): readonly Relation[] { return this.#relations }

  get holder(): Holder | undefined { return this.#holder }

  setHolder(holder: Holder | undefined): void {
    this.#holder = holder && checkHolder(holder)
  }

  keys(index: number): AccountKeys {
    const { seed, laterSeeds = [] } = this.#relation(index)
    const all = [seed, ...laterSeeds].map((each) => keysFromSeeds(this.#derive('sign', each), this.#derive('seal', each)))
    const keys = all.pop()!
    return all.length === 0 ? keys : { ...keys, sealKeys: { ...keys.sealKeys, earlier: all.map(({ sealKeys }) => sealKeys) } }
  }

  addRelation(member: number, tagKey: Uint8Array = this.#random.bytes(WALLET_LIMITS.tagKeyBytes)): Relation {
    checkLength('tagKey', tagKey, WALLET_LIMITS.tagKeyBytes)
    if (this.#relations.length >= WALLET_LIMITS.relationsMax) throw invalid('relations', `must be at most ${WALLET_LIMITS.relationsMax}`)
    const relation: Relation = { index: this.#relations.length, member, seed: this.#random.bytes(WALLET_LIMITS.seedBytes), tagKey }
    this.#relations.push(relation)
    this.#dictionaries.set(relation.index, createTagDictionary(tagKey))
    return relation
  }

  addRecovery(member: number): Relation { return this.#addWithoutTagKey(member, { recovered: true }) }

  addActing(member: number): Relation { return this.#addWithoutTagKey(member, { acting: true }) }

  #addWithoutTagKey(member: number, mark: Pick<Relation, 'recovered' | 'acting'>): Relation {
    const { index } = this.addRelation(member)
    this.eraseTagKey(index)
    return (this.#relations[index] = { ...this.#relation(index), ...mark })
  }

  setTagKey(index: number, tagKey: Uint8Array): void {
    checkLength('tagKey', tagKey, WALLET_LIMITS.tagKeyBytes)
    const relation = this.#relation(index)
    if (relation.tagKey !== undefined) {
      if (!equalBytes(relation.tagKey, tagKey)) throw invalid(`relations[${index}].tagKey`, 'is another one, and an account keeps its tag key for life')
      return
    }
    this.#relations[index] = { ...relation, tagKey }
    this.#dictionaries.set(index, createTagDictionary(tagKey))
  }

  setAccount(index: number, account: Uint8Array, { checked = false }: { readonly checked?: boolean } = {}): void {
    checkLength('account', account, 32)
    const relation = this.#relation(index)
    if (relation.accountChecked === true && !equalBytes(relation.account!, account)) throw invalid(`relations[${index}].account`, 'is proven and kept; a further account is a further relation')
    this.#relations[index] = { ...relation, account, ...(checked && { accountChecked: true }) }
  }

  account(index: number): Account {
    const { account } = this.#relation(index)
    if (account === undefined) throw invalid(`relations[${index}].account`, 'is not enrolled yet')
    return { id: account, ...this.keys(index), tags: () => this.#dictionaries.get(index) }
  }

  tags(index: number): TagDictionary {
    const dictionary = this.#dictionaries.get(this.#relation(index).index)
    if (dictionary === undefined) throw invalid(`relations[${index}].tagKey`, 'is missing: erased, or restored from a backup')
    return dictionary
  }

  eraseTagKey(index: number): void {
    const { tagKey, ...rest } = this.#relation(index)
    tagKey?.fill(0)
    this.#relations[index] = rest
    this.#dictionaries.delete(index)
  }

  #relation(index: number): Relation {
    const relation = this.#relations[index]
    if (relation === undefined) throw invalid(`relations[${index}]`, 'does not exist')
    return relation
  }

  /** HKDF-SHA256 (RFC 5869): seed as key material, chain id as salt, purpose as info. Another chain gives unrelated keys. */
  #derive(purpose: 'sign' | 'seal', seed: Uint8Array): Uint8Array {
    return hkdfSha256(seed, this.chain, `stele/wallet/v1/${purpose}`)
  }
}

function checkLength(field: string, value: Uint8Array, length: number): void {
  if (value.length !== length) throw invalid(field, `must be ${length} bytes`)
}

function invalid(field: string, rule: string): Error {
  return clientError('CLIENT_WALLET_INVALID', { details: { field, rule } })
}

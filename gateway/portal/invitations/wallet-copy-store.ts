/**
 * Stores wallet copies by account, and finds them by the id that a recovery code gives.
 *
 * Replacing a code leaves a mark on the network, which is named after the old copy and holds the
 * new one. If a rollback brings the old copy back, it so leads to the newest code's copy.
 * Marks are never removed, so a patient's copy is also sealed with her tag key, which her erasure
 * destroys.
 */
import { isOutage } from '../../../client/transports/outage.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { hmacSha256 } from '../../../primitives/hmac.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { BY_ACCOUNT, NO_PATIENTS } from '../../core/lifetime.ts'
import { OutageReading } from '../../core/outage-reading.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { NetworkMarks } from '../../rollback/network-marks.ts'
import { finishesWithin, once } from '../../rollback/once.ts'
import { Position } from '../../rollback/position.ts'
import { seal, unseal } from '../../rollback/sealed.ts'

/** New recovery codes are limited, because each leaves a copy on the nodes for good. */
const CODES_PER_DAY_MAX = 20
const CUSTODIAN_WAIT_MS = 2_000
const ORIGINS = 'members'

export interface Copy {
  readonly id: string
  readonly copy: string
  readonly codeBox: string
  readonly version: number
  readonly isPatient: boolean
  /** The key that signed its upload. Copies of release 0.2.0 have none. */
  readonly key?: string
  /** The departed member for which its id and keys were derived, if it came from one (ADR 0202). */
  readonly sealedFor?: number
  /** The version at which its code replaced another. The owner may return to an earlier code. */
  readonly since?: number | undefined
  /** When the account's latest codes were made. */
  readonly codeTimesMs?: readonly number[] | undefined
  /** The mark that ends the code before it may not be on the network yet. */
  readonly isUnconfirmed?: boolean
}

/** Names the network mark that says that this copy's recovery code was replaced. */
const replacementKey = (account: string, { id, since = 0 }: Copy): string =>
  `recovery code ${account} ${id} ${since}`

export class WalletCopyStore {
  readonly #context: GatewayContext
  readonly #marks: NetworkMarks

  /** Follows the marks of all copies, so that codes which were made since a rollback are found. */
  readonly rebuild = once(async (): Promise<void> => {
    const store = await this.store()
    for await (const [account, copy] of store.entries()) {
      this.#context.signal.throwIfAborted()
      if (await this.#marks.has(replacementKey(account, copy))) await this.get(account)
    }
  })

  constructor(context: GatewayContext) {
    this.#context = context
    this.#marks = context.service(NetworkMarks)
  }

  async get(account: string): Promise<Copy | undefined> {
    return (await this.store()).exclusive(account, () => this.#readNewest(account))
  }

  /**
   * Lists the accounts that have a copy with this id. One wallet can have two accounts here, such
   * as a nurse who is also a patient.
   */
  async ownersOf(id: string): Promise<readonly string[]> {
    const owners = await this.#ownerIndex()
    if ((await owners.get(id)) === undefined) {
      const position = this.#context.service(Position)
      await position.require()
      if (position.isRebuilding) await this.rebuild()
    }
    return (await owners.get(id)) ?? []
  }

  /** Replaces the copy with the result of `next`, which gets the present one and may throw. */
  async replace(
    account: string,
    next: (currentCopy: Copy | undefined) => Promise<Copy>,
  ): Promise<void> {
    const copies = await this.store()
    const key = await copies.exclusive(account, async () => {
      const currentCopy = await this.#readNewest(account)
      const newCopy = await next(currentCopy)
      const hasNewCode = currentCopy !== undefined && currentCopy.id !== newCopy.id
      const copy = hasNewCode
        ? await this.#revokeOldCode(account, currentCopy, newCopy)
        : { ...currentCopy, ...newCopy }
      await this.#write(account, currentCopy, copy)
      return copy.key
    })
    await this.confirm(account, key)
  }

  /** Stores a copy from a departed member, unless the account has one here. */
  async adopt(account: string, copy: Copy & { readonly sealedFor: number }): Promise<void> {
    const origins = await this.#originStore()
    await origins.exclusive(ORIGINS, async () => {
      const known = await this.listOrigins()
      if (!known.includes(copy.sealedFor)) await origins.put(ORIGINS, [...known, copy.sealedFor])
    })
    const copies = await this.store()
    await copies.exclusive(account, async () => {
      if ((await copies.get(account)) === undefined) await this.#write(account, undefined, copy)
    })
  }

  /** Lists the departed members for which copies here were sealed. */
  async listOrigins(): Promise<readonly number[]> {
    return (await (await this.#originStore()).get(ORIGINS)) ?? []
  }

  /**
   * Waits until the network knows that the former code has ended. Throws a 503 while a rollback
   * could revive a code that `key` has replaced.
   */
  async confirm(account: string, key: string | undefined): Promise<void> {
    const copies = await this.store()
    await copies.exclusive(account, async () => {
      const copy = await copies.get(account)
      if (!copy?.isUnconfirmed || copy.key !== key) return
      await this.#marks.confirm()
      await copies.put(account, { ...copy, isUnconfirmed: false })
    })
  }

  async delete(account: string): Promise<void> {
    const copies = await this.store()
    await copies.exclusive(account, async () => this.#write(account, await copies.get(account)))
  }

  /**
   * Revokes the old recovery code on the network, and returns the copy to store.
   *
   * A new code under a new key shuts out a lost device, which neither an outage nor the limit may
   * stop. Its mark may then hold no copy, and need not be confirmed, because the old copy ends with
   * the old key.
   */
  async #revokeOldCode(account: string, currentCopy: Copy, newCopy: Copy): Promise<Copy> {
    const hasNewKey = currentCopy.key !== newCopy.key
    const recentCodeTimes = (currentCopy.codeTimesMs ?? []).filter(
      (ms) => Math.abs(Date.now() - ms) < DAY_MS,
    )
    const codeTimesMs = [...recentCodeTimes, Date.now()].slice(-CODES_PER_DAY_MAX)
    const copy = { ...newCopy, since: newCopy.version, codeTimesMs }
    const isWithinLimit = recentCodeTimes.length < CODES_PER_DAY_MAX
    if (!isWithinLimit && !hasNewKey)
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many new recovery codes; try tomorrow')
    // Without a sealing key, the mark ends the old code but holds no copy.
    let key: Uint8Array | undefined
    if (isWithinLimit) {
      const keyRequest = this.#sealingKey(account, currentCopy)
      key = await (hasNewKey ? this.#unlessCustodianIsDown(keyRequest) : keyRequest)
    }
    const sealedCopy = key === undefined ? undefined : seal(key, fromHex(account), copy)
    await this.#marks.add(replacementKey(account, currentCopy), sealedCopy)
    return { ...copy, isUnconfirmed: !hasNewKey }
  }

  /** Reads the newer copy from the mark of `replaced`, if it holds one that can be decrypted. */
  async #readReplacement(account: string, replaced: Copy): Promise<Copy | undefined> {
    const sealed = await this.#marks.read<string | null>(replacementKey(account, replaced))
    if (!sealed) return undefined
    const key = await this.#sealingKey(account, replaced)
    return key && unseal<Copy>(key, fromHex(account), sealed)
  }

  /**
   * Derives the key for copies in marks, or returns undefined for an erased patient. It asks the
   * custodian for staff too, so that an outage fails before their old code is revoked.
   */
  async #sealingKey(account: string, { isPatient }: Copy): Promise<Uint8Array | undefined> {
    const secret = this.#context.secret('wallet copies in marks')
    const { custodian } = this.#context.institution
    const tagKey = await custodian.tagKey(fromHex(account))
    if (!isPatient) return secret
    return tagKey === undefined ? undefined : hmacSha256(secret, tagKey)
  }

  /** Returns the custodian's answer. If that fails or is slow, it logs and returns undefined. */
  async #unlessCustodianIsDown<T>(keyRequest: Promise<T>): Promise<T | undefined> {
    let code: string | undefined
    try {
      if (await finishesWithin(CUSTODIAN_WAIT_MS, keyRequest)) return await keyRequest
    } catch (error) {
      code = errorCode(error)
    }
    this.#context.logger.warn({ code }, 'a new wallet copy is stored only at the gateway')
    return undefined
  }

  /**
   * Reads the account's copy, and follows the marks of any replacements that the store has lost.
   */
  async #readNewest(account: string): Promise<Copy | undefined> {
    const store = await this.store()
    const stored = await store.get(account)
    let copy = stored
    while (copy !== undefined && (await this.#isReplaced(account, copy)))
      copy = await this.#readReplacement(account, copy)
    // If the newer copy cannot be read now, the old one stays, unserved, as the way to it.
    if (copy !== undefined && copy !== stored) await this.#write(account, stored, copy)
    return copy
  }

  /**
   * Whether a copy's code was replaced. A gateway that has started in an outage cannot load the
   * marks, so it asks its own node, and staff can still sign in with their codes.
   */
  async #isReplaced(account: string, copy: Copy): Promise<boolean> {
    const name = replacementKey(account, copy)
    try {
      return await this.#marks.has(name)
    } catch (error) {
      if (!isOutage(error)) throw error
      const reading = this.#context.service(OutageReading)
      return reading.during(({ institution }) => this.#marks.isListedBy(institution, name))
    }
  }

  /** Stores `copy`, or deletes the account's copy if there is none, and updates the index by id. */
  async #write(account: string, before: Copy | undefined, copy?: Copy): Promise<void> {
    const copies = await this.store()
    if (copy !== undefined) {
      await this.#setOwner(copy.id, account, { isOwner: true })
      await copies.put(account, copy)
    }
    if (before !== undefined && before.id !== copy?.id)
      await this.#setOwner(before.id, account, { isOwner: false })
    if (copy === undefined) await copies.delete(account)
  }

  async #setOwner(id: string, account: string, { isOwner }: { isOwner: boolean }): Promise<void> {
    const owners = await this.#ownerIndex()
    await owners.exclusive(id, async () => {
      const others = ((await owners.get(id)) ?? []).filter((each) => each !== account)
      const all = isOwner ? [account, ...others] : others
      await (all.length > 0 ? owners.put(id, all) : owners.delete(id))
    })
  }

  store(): Promise<Store<Copy>> {
    return this.#context.store('wallet-copies', {
      patientsOf: BY_ACCOUNT,
      remove: (account) => this.delete(account),
    })
  }

  #originStore(): Promise<Store<readonly number[]>> {
    return this.#context.store('wallet-copy-origins', NO_PATIENTS)
  }

  #ownerIndex(): Promise<Store<readonly string[]>> {
    return this.#context.store('wallet-copy-ids', { patientsOf: 'dependent' })
  }
}

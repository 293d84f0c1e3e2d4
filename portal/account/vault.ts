/** The unlocked wallet of this browser. Every change reads the stored one again, and merges. */
import { exportWallet, importWallet } from 'stele'
import { lockBox, mergeWallets, openBox, walletInForce } from 'stele/portal'
import type { HelpOffer, InvitationSecret, Invitee, SignedInDevice, WalletCopy } from 'stele/portal'
import type { OpenWallet } from '../app/session.ts'
import { text } from '../text/account.ts'
import { UserError } from '../ui/states.tsx'
import { changeStored, removals, type Locks, type StoredVault } from './storage.ts'

/** An invitation that this device has begun to redeem, with the keys of the relation `seed`. */
export interface Joining extends InvitationSecret {
  readonly kind: Invitee['kind']
  readonly name: string
  readonly seed: string
  /** Whom a representative is to act for. */
  readonly patientName?: string | undefined
  /** An officer must confirm the code of the keys first. */
  readonly needsApproval?: true
}

/** A request to give an existing account the keys of the relation `seed`. */
export interface Recovery {
  readonly seed: string
  /** The `seed` at the hospital that sends this request on. Absent if she was invited here. */
  readonly via?: string
  /** In hex, once the hospital has named it. */
  readonly account?: string
}

export interface Keyring extends WalletCopy {
  readonly recoveries?: readonly Recovery[]
  /** Answers to patients' invitations, until each patient has confirmed. */
  readonly offers?: readonly HelpOffer[]
  readonly joinings: readonly Joining[]
  /** The person has not yet confirmed that they have kept the recovery code. */
  readonly isCodeNew: boolean
  /** This browser's entry in `devices`. */
  readonly device?: SignedInDevice
  /** The accounts, in hex, whose hospitals have yet to hear that this device opened a wallet file. */
  readonly unreported?: readonly string[]
}

/** Adds a passkey or a passphrase that opens `key`. */
export type AddLock = (key: Uint8Array, locks: Locks) => Promise<Locks>

const seal = (key: Uint8Array, keyring: Keyring): Promise<string> =>
  lockBox(key, new TextEncoder().encode(JSON.stringify(keyring)))

async function unseal(key: Uint8Array, stored: StoredVault | undefined): Promise<Keyring> {
  const json = stored && (await openBox(key, stored.box))
  if (json === undefined) throw new UserError(text.walletGone)
  return JSON.parse(new TextDecoder().decode(json)) as Keyring
}

export class Vault {
  readonly #key: Uint8Array
  #keyring: Keyring

  private constructor(key: Uint8Array, keyring: Keyring) {
    this.#key = key
    this.#keyring = keyring
  }

  static async open(key: Uint8Array, stored: StoredVault | undefined): Promise<Vault> {
    return new Vault(key, await unseal(key, stored))
  }

  static async create(keyring: Keyring, addLock: AddLock, mayReplace: boolean): Promise<Vault> {
    const key = crypto.getRandomValues(new Uint8Array(32))
    const locks = await addLock(key, { passkeys: [] })
    await changeStored(keyring.wallet.chain, async (stored) => {
      if (stored !== undefined && !mayReplace) throw new UserError(text.walletExists)
      return { v: 1, ...locks, box: await seal(key, keyring) }
    })
    removals.postMessage(null)
    // Not awaited, because some browsers ask the person. The account's screen shows the outcome.
    void navigator.storage.persist()
    return new Vault(key, keyring)
  }

  /** As this tab last read it. */
  get keyring(): Keyring {
    return this.#keyring
  }

  async change(change: (keyring: Keyring) => Partial<Keyring>): Promise<void> {
    let next = this.#keyring
    await changeStored(next.wallet.chain, async (stored) => {
      const before = await unseal(this.#key, stored)
      next = { ...before, ...change(before) }
      return { ...stored!, box: await seal(this.#key, next) }
    })
    this.#keyring = next
  }

  addLock(addLock: AddLock): Promise<void> {
    return changeStored(this.#keyring.wallet.chain, async (stored) => {
      await unseal(this.#key, stored)
      return { ...stored!, ...(await addLock(this.#key, stored!)) }
    })
  }

  /** A wallet to work with. Its `save` stores only what has changed in it. */
  openWallet(): OpenWallet {
    const wallet = importWallet(walletInForce(this.#keyring))
    let base = exportWallet(wallet)
    const save = async (): Promise<void> => {
      const mine = exportWallet(wallet)
      await this.change((stored) => ({ wallet: mergeWallets(stored.wallet, mine, base) }))
      base = mine
    }
    return { wallet, name: this.#keyring.name, save }
  }
}

let current: Vault | undefined

/** Undefined for a sample person. */
export const currentVault = (): Vault | undefined => current
export const setCurrentVault = (vault: Vault): void => void (current = vault)

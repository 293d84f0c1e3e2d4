/** The steps of shutting out all other devices. Each stores its progress, so any unlock goes on. */
import { importWallet, type WalletFile } from 'stele'
import { resendPatientNotes } from 'stele/family'
import { addNewestKey, removeOtherKeys, restateOwnRefusals, startRotation } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { removals } from './storage.ts'
import type { Keyring, Vault } from './vault.ts'

export type Relation = WalletFile['relations'][number]

export const newestSeed = ({ seed, laterSeeds }: Relation): string => laterSeeds?.at(-1) ?? seed

/** Whether the keyring has drawn a newer seed since `relation` was read from it. */
export const isOutdated = ({ wallet }: Keyring, relation: Relation): boolean =>
  newestSeed(wallet.relations[relation.index]!) !== newestSeed(relation)

export const isRotating = ({ rotating }: Keyring, { seed }: Relation): boolean =>
  rotating?.[seed] !== undefined

/** Call it once the person has kept `code`. */
export async function shutOutOthers(vault: Vault, code: string): Promise<void> {
  await vault.change((keyring) => ({
    ...startRotation(keyring, code),
    devices: [],
    isCodeNew: false,
  }))
  // Other tabs hold the old keys.
  removals.postMessage(null)
}

export async function addKey({ client }: Network, vault: Vault, relation: Relation): Promise<void> {
  await addNewestKey(client, vault.keyring.wallet, relation.index)
  await vault.change((keyring) =>
    isOutdated(keyring, relation) || !isRotating(keyring, relation)
      ? {}
      : { rotating: { ...keyring.rotating, [relation.seed]: relation.laterSeeds!.length } },
  )
}

export async function removeKeys(
  { client }: Network,
  vault: Vault,
  relation: Relation,
): Promise<void> {
  if (isOutdated(vault.keyring, relation)) return
  await removeOtherKeys(client, importWallet(vault.keyring.wallet).account(relation.index))
  await vault.change((keyring) => {
    const { [relation.seed]: _done, ...rotating } = keyring.rotating ?? {}
    if (isOutdated(keyring, relation)) return {}
    return { rotating, ...(relation.recovered && { owesNotes: true }) }
  })
}

/** Signs again what has ended with the old keys of `rotated`. It needs their tag keys. */
export async function renewSharing(
  { client }: Network,
  vault: Vault,
  rotated: readonly Relation[],
): Promise<void> {
  const { wallet } = vault.openWallet()
  const relations = rotated.map(({ index }) => index)
  const outcomes = await restateOwnRefusals({ client, wallet, relations })
  await resendPatientNotes(client, wallet)
  for (const { error } of outcomes) if (error !== undefined) throw error
  if (relations.every((index) => wallet.relations[index]!.tagKey))
    await vault.change(() => ({ owesNotes: false }))
}

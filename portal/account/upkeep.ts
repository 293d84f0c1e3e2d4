/** Brings the wallet and its recovery copies up to date. A hospital that is down stops no other. */
import { createClient, fromHex, listErasures } from 'stele'
import type { Client } from 'stele'
import { fetchTagKey, learnTagMeanings } from 'stele/family'
import { errorCode, mergeWallets, ownWalletCopy, putWalletCopy } from 'stele/portal'
import { describeBrowser, getAccountRow, mergeSignedIn, syncMailAddress } from 'stele/portal'
import type { CopyOwner, WalletCopy } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { reportDevice } from '../mail/new-device.ts'
import { mailAccounts, mailPreferences } from '../mail/overview.ts'
import { finishJoining } from './redeem.ts'
import {
  addKey,
  isOutdated,
  isRotating,
  newestSeed,
  removeKeys,
  renewSharing,
  type Relation,
} from './rotation.ts'
import type { Keyring, Vault } from './vault.ts'
import { followOffer } from '../family/offers.ts'

export interface Hospital {
  readonly member: number
  /** While `rotating`, old keys may still work there. After `shutOut`, this device's do not. */
  readonly state: 'ready' | 'joining' | 'erased' | 'rotating' | 'shutOut'
  /** It holds a copy that the present recovery code opens. */
  readonly hasCopy: boolean
  /** The account there only acts for others. */
  readonly isActing: boolean
  readonly error: unknown
}

const ROUNDS_MAX = 4
/** A hospital that does not answer delays the removal of old keys by this much. */
const COPY_TIMEOUT_MS = 20_000
const REMOVAL_TIMEOUT_MS = 5_000

export async function upkeep(network: Network, vault: Vault): Promise<Hospital[]> {
  const errors = new Map<string, unknown>()
  const copied = new Set<string>()
  const erased = new Set<string>()
  const shutOut = new Set<string>()
  /** Their copies are not tried again in this run. */
  const skipped = new Set<string>()
  const each = <T extends { seed: string }>(
    items: readonly T[],
    work: (item: T) => Promise<unknown>,
  ) =>
    Promise.all(
      items.map((item) => work(item).catch((error: unknown) => errors.set(item.seed, error))),
    )
  const enrolled = (): Relation[] => vault.keyring.wallet.relations.filter(({ account }) => account)

  async function syncCopies(): Promise<void> {
    // One hospital's copy may bring news that the others then lack.
    for (
      let round = 0, before = '';
      round < ROUNDS_MAX && before !== summaryOf(vault.keyring);
      round++
    ) {
      before = summaryOf(vault.keyring)
      copied.clear()
      await each(
        enrolled().filter(({ seed }) => !skipped.has(seed)),
        async (relation) => {
          try {
            if (await syncCopy(network, vault, relation)) copied.add(relation.seed)
            if (!isRotating(vault.keyring, relation)) errors.delete(relation.seed)
          } catch (error) {
            if (errorCode(error) === 'CLIENT_UNREACHABLE') skipped.add(relation.seed)
            if (errorCode(error) !== 'WALLET_COPY_ERASED') throw error
            erased.add(relation.seed)
          }
        },
      )
    }
  }

  // This also reads what other tabs have stored.
  await vault.change((keyring) => withThisDevice(network, keyring))
  await each(vault.keyring.joinings, (joining) => finishJoining(network, vault, joining))
  // An offer that fails here stays, and its card under "People I help" shows the error.
  await Promise.allSettled(
    vault.keyring.offers?.map((offer) => followOffer(network, vault, offer)) ?? [],
  )
  const rotating = enrolled().filter((relation) => isRotating(vault.keyring, relation))
  await each(rotating, (relation) => addKey(network, vault, relation))
  const added = rotating.filter(({ seed }) => !errors.has(seed))
  await syncCopies()
  const before = summaryOf(vault.keyring)
  // The old keys go only once the recovery code can bring the new ones back.
  if (copied.size > 0 || erased.size === enrolled().length)
    await each(added, (relation) => removeKeys(network, vault, relation))
  // Only a patient's account comes from a claim, and only it has a tag key at its hospital.
  const patients = enrolled().filter(({ recovered }) => recovered)
  await each(patients, (relation) =>
    syncTagKey(network, vault, relation, erased.has(relation.seed)),
  )
  if (vault.keyring.owesNotes) {
    const done = patients.filter((one) => !erased.has(one.seed) && !isRotating(vault.keyring, one))
    // One call serves all accounts, and the first shows its failure.
    await each(patients.slice(0, 1), () => renewSharing(network, vault, done))
  }
  if (before !== summaryOf(vault.keyring)) {
    const earlier = [...errors].filter(([seed]) => copied.has(seed))
    await syncCopies()
    for (const [seed, error] of earlier) errors.set(seed, error)
  }
  // Nodes also refuse a suspended member of staff, which the gateway tells apart.
  const failed = enrolled().filter(
    ({ seed }) => errors.has(seed) && errorCode(errors.get(seed)) !== 'GATEWAY_FORBIDDEN',
  )
  await each(failed, async (relation) => {
    if (await isRefused(ownerOf(network, vault, relation).client)) shutOut.add(relation.seed)
  })
  await repeatDeviceReport(network, vault)
  // A new account gets her e-mail address at once. The address's own card shows any failure.
  const reachable = mailAccounts(
    network,
    vault.openWallet().wallet,
    failed.map(({ index }) => index),
  )
  if (reachable.length > 1) await syncMailAddress(reachable, mailPreferences(network))

  const stateOf = (relation: Relation): Hospital['state'] => {
    if (relation.account === undefined) return 'joining'
    if (shutOut.has(relation.seed)) return 'shutOut'
    if (isRotating(vault.keyring, relation)) return 'rotating'
    return erased.has(relation.seed) ? 'erased' : 'ready'
  }
  const { wallet, joinings } = vault.keyring
  return wallet.relations
    .filter(({ account, seed }) => account ?? joinings.some((joining) => joining.seed === seed))
    .map((relation) => ({
      member: relation.member,
      state: stateOf(relation),
      isActing: relation.acting === true,
      hasCopy: copied.has(relation.seed),
      error: shutOut.has(relation.seed) ? undefined : errors.get(relation.seed),
    }))
}

async function repeatDeviceReport(network: Network, vault: Vault): Promise<void> {
  const { unreported = [] } = vault.keyring
  if (unreported.length === 0) return
  const left = await reportDevice(network, vault.openWallet().wallet, unreported)
  await vault.change(() => ({ unreported: left }))
}

/** The entry changes once a day, so that an unlock seldom rewrites the copies. */
function withThisDevice(
  { settings }: Network,
  { device: own, devices }: Keyring,
): Partial<Keyring> {
  const now = new Date()
  const isToday = own && new Date(own.usedMs).toDateString() === now.toDateString()
  const device = isToday
    ? own
    : {
        id: own?.id ?? crypto.randomUUID(),
        ...describeBrowser(navigator),
        member: settings.member,
        addedMs: own?.addedMs ?? now.getTime(),
        usedMs: now.getTime(),
      }
  return { device, devices: mergeSignedIn(devices, [device]) }
}

/** Takes this device off the list. If no hospital can be told, it only stays listed. */
export async function announceRemoval(network: Network, vault: Vault): Promise<void> {
  await vault.change(({ device, devices }) => ({
    devices: mergeSignedIn(devices, device && [{ ...device, usedMs: Date.now(), isRemoved: true }]),
  }))
  const enrolled = vault.keyring.wallet.relations.filter(({ account }) => account)
  await Promise.allSettled(
    enrolled.map((relation) => syncCopy(network, vault, relation, REMOVAL_TIMEOUT_MS)),
  )
}

/** Even a suspended patient may prove her own account. */
const isRefused = (client: Client): Promise<boolean> =>
  getAccountRow(client).then(
    () => false,
    (error: unknown) => errorCode(error) === 'RPC_UNAUTHENTICATED',
  )

function ownerOf(network: Network, vault: Vault, relation: Relation): CopyOwner {
  const { index, member } = relation
  const { wallet } = vault.openWallet()
  const { transport, chain } = network.client
  const client = createClient({ transport, chain, account: wallet.account(index) })
  return { client, at: network.institution(member), seed: fromHex(newestSeed(relation)) }
}

/** Equal for two copies if neither has news for the other. */
const summaryOf = ({
  wallet,
  recovery,
  devices = [],
  rotating = {},
  owesNotes,
}: WalletCopy): string =>
  JSON.stringify([
    recovery.code,
    wallet.relations.flatMap(({ account }) => account ?? []).sort(),
    wallet.wards?.map(({ account }) => account).sort(),
    devices,
    Object.entries(rotating).sort(),
    owesNotes === true,
  ])

/** Two devices that made a code at the same time must agree on one. */
const isNewer = (a: WalletCopy['recovery'], b: WalletCopy['recovery']): boolean =>
  a.generation === b.generation ? a.code > b.code : a.generation > b.generation

const newsOf = (copy: WalletCopy, { wallet, devices, recovery }: Keyring): Partial<Keyring> => ({
  wallet: mergeWallets(wallet, copy.wallet),
  devices: mergeSignedIn(devices, copy.devices),
  ...(isNewer(copy.recovery, recovery) && { recovery: copy.recovery, isCodeNew: false }),
})

/** Returns whether the hospital now holds the present wallet. */
async function syncCopy(
  network: Network,
  vault: Vault,
  relation: Relation,
  timeoutMs = COPY_TIMEOUT_MS,
): Promise<boolean> {
  // A copy that the old key signed would end with that key.
  const inForce = vault.keyring.rotating?.[relation.seed]
  if (inForce !== undefined && inForce !== relation.laterSeeds?.length) return false
  const owner = { ...ownerOf(network, vault, relation), signal: AbortSignal.timeout(timeoutMs) }
  for (let attempt = 1; ; attempt++) {
    const { version, content } = await ownWalletCopy(owner)
    // A rotation may have begun meanwhile. The lost device can read and write under the old seed.
    await vault.change((keyring) =>
      content === undefined || isOutdated(keyring, relation) ? {} : newsOf(content, keyring),
    )
    if (isOutdated(vault.keyring, relation)) return false
    if (content !== undefined && summaryOf(content) === summaryOf(vault.keyring)) return true
    try {
      await putWalletCopy(owner, vault.keyring, version)
      return true
    } catch (error) {
      if (errorCode(error) !== 'WALLET_COPY_CHANGED' || attempt === ROUNDS_MAX) throw error
    }
  }
}

const isErased = async (client: Client): Promise<boolean> =>
  (await listErasures(client)).some(({ all, waiting }) => all && !waiting)

/** Fetches a missing tag key, and drops that of an account that was erased on another device. */
async function syncTagKey(
  network: Network,
  vault: Vault,
  relation: Relation,
  isSaidErased: boolean,
): Promise<void> {
  const { index, tagKey } = relation
  if ((tagKey === undefined) === isSaidErased) return
  const { client } = ownerOf(network, vault, relation)
  const { wallet, save } = vault.openWallet()
  if (await isErased(client)) wallet.eraseTagKey(index)
  else if (tagKey === undefined) {
    wallet.setTagKey(index, await fetchTagKey(client))
    await save()
    await learnTagMeanings(client, wallet.tags(index))
  }
  await save()
}

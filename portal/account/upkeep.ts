/** Brings the wallet and its recovery copies up to date. A hospital that is down stops no other. */
import { createClient, listErasures } from 'stele'
import type { Client, WalletFile } from 'stele'
import { fetchTagKey, learnTagMeanings } from 'stele/family'
import { errorCode, mergeWallets, ownWalletCopy, putWalletCopy } from 'stele/portal'
import type { CopyOwner, WalletCopy } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { finishJoining } from './redeem.ts'
import type { Vault } from './vault.ts'

export interface Hospital {
  readonly member: number
  readonly state: 'ready' | 'joining' | 'erased'
  /** It holds a copy that the present recovery code opens. */
  readonly hasCopy: boolean
  readonly error: unknown
}

type Relation = WalletFile['relations'][number]

const ROUNDS_MAX = 4

export async function upkeep(network: Network, vault: Vault): Promise<Hospital[]> {
  const errors = new Map<string, unknown>()
  const [copied, erased] = [new Set<string>(), new Set<string>()]
  const each = <T extends { seed: string }>(
    items: readonly T[],
    work: (item: T) => Promise<unknown>,
  ) =>
    Promise.all(
      items.map((item) => work(item).catch((error: unknown) => errors.set(item.seed, error))),
    )
  const enrolled = (): Relation[] => vault.keyring.wallet.relations.filter(({ account }) => account)

  // Reads what other tabs have stored.
  await vault.change(() => ({}))
  await each(vault.keyring.joinings, (joining) => finishJoining(network, vault, joining))
  // One hospital's copy may bring news that the others then lack.
  for (
    let round = 0, before = '';
    round < ROUNDS_MAX && before !== summaryOf(vault.keyring);
    round++
  ) {
    before = summaryOf(vault.keyring)
    copied.clear()
    await each(enrolled(), async (relation) => {
      try {
        await syncCopy(ownerOf(network, vault, relation), vault)
        copied.add(relation.seed)
        errors.delete(relation.seed)
      } catch (error) {
        if (errorCode(error) !== 'WALLET_COPY_ERASED') throw error
        erased.add(relation.seed)
      }
    })
  }
  // Only a patient's account comes from a claim, and only it has a tag key at its hospital.
  const patients = enrolled().filter(({ recovered }) => recovered)
  await each(patients, (relation) =>
    syncTagKey(network, vault, relation, erased.has(relation.seed)),
  )

  const { wallet, joinings } = vault.keyring
  return wallet.relations
    .filter(({ account, seed }) => account ?? joinings.some((joining) => joining.seed === seed))
    .map(({ member, account, seed }) => ({
      member,
      state: account === undefined ? 'joining' : erased.has(seed) ? 'erased' : 'ready',
      hasCopy: copied.has(seed),
      error: errors.get(seed),
    }))
}

function ownerOf(network: Network, vault: Vault, { index, member }: Relation): CopyOwner {
  const { wallet } = vault.openWallet()
  const { transport, chain } = network.client
  const client = createClient({ transport, chain, account: wallet.account(index) })
  return { client, at: network.institution(member), seed: wallet.relations[index]!.seed }
}

/** Equal for two copies if neither has news for the other. */
const summaryOf = ({ wallet, recovery }: WalletCopy): string =>
  [recovery.code, ...wallet.relations.flatMap(({ account }) => account ?? []).sort()].join()

/** Two devices that made a code at the same time must agree on one. */
const isNewer = (a: WalletCopy['recovery'], b: WalletCopy['recovery']): boolean =>
  a.generation === b.generation ? a.code > b.code : a.generation > b.generation

async function syncCopy(owner: CopyOwner, vault: Vault): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const { version, content } = await ownWalletCopy(owner)
    if (content !== undefined) {
      await vault.change(({ wallet, recovery }) => ({
        wallet: mergeWallets(wallet, content.wallet),
        ...(isNewer(content.recovery, recovery) && {
          recovery: content.recovery,
          isCodeNew: false,
        }),
      }))
      if (summaryOf(content) === summaryOf(vault.keyring)) return
    }
    try {
      return await putWalletCopy(owner, vault.keyring, version)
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

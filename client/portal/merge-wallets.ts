/** Merges two versions of a wallet, as from two tabs or two devices. */
import type { WalletFile } from '../wallet-file.ts'

type Relation = WalletFile['relations'][number]
type Tagged = Pick<Relation, 'tagKey' | 'meanings'>

/**
 * Applies to `stored` what `mine` has changed since `base`. Without a base, `mine` only adds. A
 * relation is known by its seed, and those of `stored` keep their numbers.
 */
export function mergeWallets(stored: WalletFile, mine: WalletFile, base?: WalletFile): WalletFile {
  const relations = [...stored.relations]
  const places = mine.relations.map((own) => {
    const isSame = ({ seed }: Relation): boolean => seed === own.seed
    const found = relations.find(isSame)
    const index = found?.index ?? relations.length
    const { tagKey: _key, meanings: _meanings, ...rest } = { ...own, ...found, index }
    relations[index] = {
      ...rest,
      ...(own.accountChecked && !found?.accountChecked && { account: own.account! }),
      ...mergeTags(found, own, base?.relations.find(isSame)),
    }
    return index
  })

  const wards = new Map(stored.wards?.map((ward) => [ward.account, ward]))
  for (const { account } of base?.wards ?? [])
    if (!mine.wards?.some((ward) => ward.account === account)) wards.delete(account)
  for (const own of mine.wards ?? []) {
    const { account, member } = own
    const found = wards.get(account)
    const before = base?.wards?.find((w) => w.account === account)
    if (found === undefined && before !== undefined) continue
    const label = found && (!before || before.label === own.label) ? found.label : own.label
    const relation = places[own.relation]!
    const tags = mergeTags(found, own, before) as Pick<typeof own, keyof Tagged>
    const hasChanged = base && JSON.stringify(before?.holder) !== JSON.stringify(own.holder)
    const named = found && !hasChanged ? found.holder : own.holder
    wards.set(account, {
      label,
      account,
      member,
      relation,
      ...(named && { holder: named }),
      ...tags,
    })
  }

  const isRenamed = base && JSON.stringify(base.holder) !== JSON.stringify(mine.holder)
  const holder = isRenamed ? mine.holder : (stored.holder ?? mine.holder)
  return {
    v: 1,
    chain: stored.chain,
    ...(holder && { holder }),
    ...(wards.size > 0 && { wards: [...wards.values()] }),
    relations,
  }
}

/** A tag key that either side has erased stays erased. */
function mergeTags(stored: Tagged | undefined, mine: Tagged, base: Tagged | undefined): Tagged {
  const tagKey = stored && mine.tagKey === base?.tagKey ? stored.tagKey : mine.tagKey
  if (tagKey === undefined) return {}
  const all = [...(stored?.meanings ?? []), ...(mine.meanings ?? [])]
  const distinct = new Map(all.map((m) => [JSON.stringify([m.kind, m.system, m.value]), m]))
  return { tagKey, meanings: [...distinct.values()] }
}

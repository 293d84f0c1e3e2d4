import { maybeFromHex, toHex } from '../primitives/bytes.ts'
import type { Random } from '../primitives/ports.ts'
import { TAG_KINDS, type TagKind, type TagMeaning } from '../privacy/tags.ts'
import { clientError } from './errors.ts'
import { webRandom } from './platform.ts'
import { checkHolder, type Holder } from './wallet-holder.ts'
import { checkLabel, WARD_LIMITS, type WardState } from './wallet-wards.ts'
import { createWallet, WALLET_LIMITS, type RelationState, type Wallet } from './wallet.ts'

const ROTATIONS_MAX = 256

/** The JSON form of a wallet. It holds secrets in clear: whoever writes it to a disk encrypts it first. Bytes are lower-case hex. */
export interface WalletFile {
  readonly v: 1
  readonly chain: string
  readonly holder?: Holder
  readonly relations: readonly {
    readonly index: number
    readonly member: number
    readonly seed: string
    readonly laterSeeds?: readonly string[]
    readonly account?: string
    readonly accountChecked?: true
    readonly recovered?: true
    readonly acting?: true
    readonly tagKey?: string
    readonly meanings?: readonly { readonly kind: string; readonly system: string; readonly value: string }[]
  }[]
  readonly wards?: readonly {
    readonly label: string
    readonly holder?: Holder
    readonly account: string
    readonly member: number
    readonly relation: number
    readonly tagKey?: string
    readonly meanings?: readonly TagMeaning[]
  }[]
}

/** The working file: everything. It belongs in the erasable store, not in backups. Throws `CLIENT_WALLET_INVALID` rather than making one that `importWallet` refuses. */
export function exportWallet(wallet: Wallet): WalletFile {
  return toFile(wallet, true)
}

/** The backup: keys and accounts, no tag key. A restored wallet signs, reads and revokes; it cannot name what tags mean (DESIGN §5.12). Make another after each `addRelation`: earlier ones lack the relation, and nothing else brings its keys back. */
export function exportBackup(wallet: Wallet): WalletFile {
  return toFile(wallet, false)
}

/** Reads either form. Strict: throws `CLIENT_WALLET_INVALID` naming the member and the rule. */
export function importWallet(json: unknown, random: Random = webRandom): Wallet {
  const file = members('', json, ['v', 'chain', 'holder', 'wards', 'relations'])
  if (file['v'] !== 1) throw invalid('v', 'must be 1')
  const relations = list('relations', file['relations'], WALLET_LIMITS.relationsMax).map(readRelation)
  const wallet = createWallet({ chain: hex('chain', file['chain'], 32), relations }, random)
  if (file['holder'] !== undefined) wallet.setHolder(checkHolder(members('holder', file['holder'], ['name', 'birthDate'])))
  list('wards', file['wards'] ?? [], WARD_LIMITS.wardsMax).forEach((item, at) => wallet.wards.set(readWard(`wards[${at}]`, item, relations.length)))
  return wallet
}

function toFile(wallet: Wallet, withTagKeys: boolean): WalletFile {
  const relations = wallet.relations.map(({ index, member, seed, laterSeeds, account, accountChecked, recovered, acting, tagKey }) => ({
    index, member, seed: toHex(seed),
    ...(laterSeeds && { laterSeeds: laterSeeds.map(toHex) }),
    ...(account && { account: toHex(account) }),
    ...(accountChecked && { accountChecked }),
    ...(recovered && { recovered }),
    ...(acting && { acting }),
    ...(tagKey && withTagKeys && { tagKey: toHex(tagKey), meanings: meaningsOf(wallet, index) }),
  }))
  const wards = wallet.wards.list().map(({ tagKey, account, ...ward }) => {
    const meanings = withTagKeys ? wallet.wards.tags(account)?.meanings() : undefined
    list('wards.meanings', meanings ?? [], WALLET_LIMITS.meaningsMax)
    return { ...ward, account: toHex(account), ...(tagKey && meanings && { tagKey: toHex(tagKey), meanings }) }
  })
  return { v: 1, chain: toHex(wallet.chain), ...(wallet.holder && { holder: wallet.holder }), ...(wards.length > 0 && { wards }), relations }
}

function meaningsOf(wallet: Wallet, index: number): readonly TagMeaning[] {
  const meanings = wallet.tags(index).meanings()
  list(`relations[${index}].meanings`, meanings, WALLET_LIMITS.meaningsMax)
  return meanings
}

function readRelation(json: unknown, at: number): RelationState {
  const path = `relations[${at}]`
  const { index, member, seed, laterSeeds, account, accountChecked, recovered, acting, tagKey, meanings } = members(path, json, ['index', 'member', 'seed', 'laterSeeds', 'account', 'accountChecked', 'recovered', 'acting', 'tagKey', 'meanings'])
  if (index !== at) throw invalid(`${path}.index`, `must be ${at}`)
  if (typeof member !== 'number' || !Number.isInteger(member) || member < 1 || member > 0xffffffff) throw invalid(`${path}.member`, 'must be a member number from 1')
  if (accountChecked !== undefined && (accountChecked !== true || account === undefined)) throw invalid(`${path}.accountChecked`, 'must be true, beside an account, or missing')
  if (recovered !== undefined && recovered !== true) throw invalid(`${path}.recovered`, 'must be true or missing')
  if (acting !== undefined && acting !== true) throw invalid(`${path}.acting`, 'must be true or missing')
  return {
    index, member, seed: hex(`${path}.seed`, seed, WALLET_LIMITS.seedBytes),
    ...(laterSeeds !== undefined && { laterSeeds: list(`${path}.laterSeeds`, laterSeeds, ROTATIONS_MAX).map((item) => hex(`${path}.laterSeeds`, item, WALLET_LIMITS.seedBytes)) }),
    ...(account !== undefined && { account: hex(`${path}.account`, account, 32) }),
    ...(accountChecked === true && { accountChecked }),
    ...(recovered === true && { recovered }),
    ...(acting === true && { acting }),
    ...(tagKey !== undefined && { tagKey: hex(`${path}.tagKey`, tagKey, WALLET_LIMITS.tagKeyBytes) }),
    ...(meanings !== undefined && { meanings: list(`${path}.meanings`, meanings, WALLET_LIMITS.meaningsMax).map((item, i) => readMeaning(`${path}.meanings[${i}]`, item)) }),
  }
}

function readWard(path: string, json: unknown, relations: number): WardState {
  const { label, holder, account, member, relation, tagKey, meanings = [] } = members(path, json, ['label', 'holder', 'account', 'member', 'relation', 'tagKey', 'meanings'])
  if (typeof member !== 'number' || !Number.isInteger(member) || member < 1 || member > 0xffffffff) throw invalid(`${path}.member`, 'must be a member number from 1')
  if (typeof relation !== 'number' || !Number.isInteger(relation) || relation < 0 || relation >= relations) throw invalid(`${path}.relation`, 'must be the number of a relation')
  return {
    label: checkLabel(label), account: hex(`${path}.account`, account, 32), member, relation,
    ...(holder !== undefined && { holder: checkHolder(members(`${path}.holder`, holder, ['name', 'birthDate'])) }),
    ...(tagKey !== undefined && { tagKey: hex(`${path}.tagKey`, tagKey, WALLET_LIMITS.tagKeyBytes) }),
    meanings: list(`${path}.meanings`, meanings, WALLET_LIMITS.meaningsMax).map((item, i) => readMeaning(`${path}.meanings[${i}]`, item)),
  }
}

function readMeaning(path: string, json: unknown): TagMeaning {
  const { kind, system, value } = members(path, json, ['kind', 'system', 'value'])
  if (typeof system !== 'string' || typeof value !== 'string') throw invalid(path, 'system and value must be text')
  if (!(TAG_KINDS as readonly unknown[]).includes(kind)) throw invalid(`${path}.kind`, `must be one of ${TAG_KINDS.join(', ')}`)
  return { kind: kind as TagKind, system, value }
}

function members(path: string, json: unknown, known: readonly string[]): Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw invalid(path === '' ? '(root)' : path, 'must be an object')
  const stranger = Object.keys(json).find((name) => !known.includes(name))
  if (stranger !== undefined) throw invalid(path === '' ? stranger.slice(0, 64) : `${path}.${stranger.slice(0, 64)}`, 'is not a member of a wallet file')
  return json as Readonly<Record<string, unknown>>
}

function list(path: string, json: unknown, max: number): readonly unknown[] {
  if (!Array.isArray(json) || json.length > max) throw invalid(path, `must be a list of at most ${max}`)
  return json
}

function hex(path: string, json: unknown, length: number): Uint8Array {
  const value = typeof json === 'string' ? maybeFromHex(json) : undefined
  if (value?.length !== length) throw invalid(path, `must be ${length} bytes in lower-case hex`)
  return value
}

function invalid(field: string, rule: string): Error {
  return clientError('CLIENT_WALLET_INVALID', { details: { field, rule } })
}

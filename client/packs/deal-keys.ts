/** The custodian's side of a dealing: split a pack's keys, and collect the holders' receipts. */
import { toHex } from '../../primitives/bytes.ts'
import { shareReceiptBytes } from '../../primitives/calls/charts.ts'
import type { SignedDealing } from '../../primitives/calls/charts.ts'
import type { RpcShareHolders, RpcShareReceipts } from '../../primitives/rpc-types.ts'
import { verify } from '../../primitives/signature.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'
import { rootsOf, splitKeys } from '../../privacy/packs/key-shares.ts'
import type { ShareSet } from '../../privacy/packs/key-shares.ts'
import { holderKeyBytes, sealShareSet } from '../../privacy/packs/share-messages.ts'
import { followMembers } from '../actions/follow-members.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { atOwnNode } from './own-node.ts'

/** Holders in one request. Their sealed shares must fit in a request body of 1 MiB. */
const HOLDERS_PER_REQUEST = 12

/** The keys of a pack's entries, by ascending slot. */
export interface PackKeys {
  readonly subject: Uint8Array
  readonly pack: Uint8Array
  readonly entries: readonly {
    readonly slot: number
    readonly key: Uint8Array
    /** A copy of the note in the entry's body. */
    readonly note: Uint8Array
  }[]
}

/** The voters that can take shares now. */
export interface Holders {
  readonly threshold: number
  readonly nodes: readonly {
    readonly node: number
    readonly key: Uint8Array
    readonly attestationKey: Uint8Array
  }[]
}

/**
 * The keys and the threshold are checked against the member set, so the node that passes them on
 * cannot make itself the only holder. Throws `CLIENT_HOLDERS_TOO_FEW`.
 */
export async function findHolders(client: Client, signed: SignedOptions = {}): Promise<Holders> {
  const told = await atOwnNode(client, (node) => node.callSigned('chart_holders', {}, signed))
  let holders = verifiedHolders(client, told)
  if (
    holders.nodes.length < told.items.length ||
    client.chain.members.voters.length !== told.voters
  ) {
    await followMembers(client, signed)
    holders = verifiedHolders(client, told)
  }
  if (holders.nodes.length < holders.threshold)
    throw tooFew(holders.nodes.length, holders.threshold, told.refusals)
  return holders
}

function verifiedHolders({ chain }: Client, { items }: RpcShareHolders): Holders {
  const nodes = chain.members.voters.flatMap(({ node, attestationKey }) => {
    const item = items.find((each) => each.node === node)
    if (item === undefined) return []
    const key = bytesOf('key', item.key, 32)
    const signature = bytesOf('signature', item.signature, 64)
    return verify(attestationKey, holderKeyBytes(chain.id, node, key), signature)
      ? [{ node, key, attestationKey }]
      : []
  })
  return { threshold: releaseQuorum(chain.members.voters.length), nodes }
}

/** One holder's part of a dealing. */
export interface DealtShares {
  readonly node: number
  readonly attestationKey: Uint8Array
  readonly set: ShareSet
  readonly sealed: Uint8Array
}

export async function sealShares(
  { chain, random }: Client,
  { pack, entries }: PackKeys,
  number: number,
  { threshold, nodes }: Holders,
): Promise<DealtShares[]> {
  const sets = await splitKeys({ pack, number, threshold }, entries, nodes.length, random)
  const sealing = nodes.map(async ({ node, key, attestationKey }, i) => {
    const set = sets[i]!
    return { node, attestationKey, set, sealed: await sealShareSet(chain.id, key, set) }
  })
  return Promise.all(sealing)
}

/** The holders whose receipts verify, and the reasons of the others. */
export function checkReceipts(
  { chain }: Client,
  dealt: readonly DealtShares[],
  answer: RpcShareReceipts,
): { signers: SignedDealing['holders']; refusals: RpcShareReceipts['refusals'] } {
  const signers: SignedDealing['holders'] = []
  const refusals = [...answer.refusals]
  for (const { node, attestationKey, set } of dealt) {
    const receipt = answer.receipts.find((each) => each.node === node)
    if (receipt === undefined) continue
    const { root } = rootsOf(set)
    const signature = bytesOf('signature', receipt.signature, 64)
    if (verify(attestationKey, shareReceiptBytes(chain.id, set.pack, set, root), signature))
      signers.push({ node, root, signature })
    else refusals.push({ node, code: 'RECEIPT_INVALID' })
  }
  return { signers, refusals }
}

/** Makes dealing `number` of a pack. It takes effect on the ledger. Throws `CLIENT_HOLDERS_TOO_FEW`. */
export async function dealKeys(
  client: Client,
  keys: PackKeys,
  number: number,
  to: Holders,
  signed: SignedOptions = {},
): Promise<SignedDealing> {
  const { threshold } = to
  const dealt = await sealShares(client, keys, number, to)
  const holders: SignedDealing['holders'] = []
  const refusals: RpcShareHolders['refusals'][number][] = []
  for (let first = 0; first < dealt.length; first += HOLDERS_PER_REQUEST) {
    const batch = dealt.slice(first, first + HOLDERS_PER_REQUEST)
    const shares = batch.map(({ node, sealed }) => ({ node, sealed: toHex(sealed) }))
    const params = { subject: toHex(keys.subject), pack: toHex(keys.pack), number, shares }
    const answer = await atOwnNode(client, (node) => node.callSigned('chart_deal', params, signed))
    const checked = checkReceipts(client, batch, answer)
    holders.push(...checked.signers)
    refusals.push(...checked.refusals)
  }
  if (holders.length < threshold) throw tooFew(holders.length, threshold, refusals)
  return { number, threshold, holders }
}

function tooFew(answered: number, needed: number, refusals: RpcShareHolders['refusals']): Error {
  return clientError('CLIENT_HOLDERS_TOO_FEW', {
    retryable: true,
    details: { answered, needed, refusals },
  })
}

/**
 * The custodian's side of a dealing: splits a pack's keys among the voters, and collects their
 * receipts. The shares of more than two thirds of the voters give a key.
 *
 * The node that relays the messages cannot read a share, lower the threshold or forge a receipt.
 * The threshold comes from the verified member set, and each sealing key and receipt must carry its
 * voter's signature. That node is trusted only for its count of the nodes that keep a box.
 *
 * 1. `findHolders` gets the sealing keys of the voters that can be reached. While a planned change
 *    waits, these are the voters as they will be, by a proof of the plan.
 * 2. `sealShares` splits the keys for all voters, including the absent ones.
 * 3. The shares are delivered, and `checkReceipts` verifies the answers. The caller must stop
 *    unless at least the threshold have signed.
 * 4. From protocol 4 on, `completeDealing` leaves each absent voter's shares with the signers, in a
 *    box that only this voter can open. A node that will replace a voter gets that voter's shares.
 *
 * `dealKeys` runs steps 2 to 4 for one pack. No share is released until the caller has put the
 * dealing on the ledger.
 */
import { toBase64, toHex } from '../../primitives/bytes.ts'
import { shareReceiptBytes } from '../../primitives/calls/charts/charts.ts'
import type { SignedDealing } from '../../primitives/calls/charts/charts.ts'
import { PLAN_STATE_KEY, planRow } from '../../primitives/calls/planned-change.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { dealingTarget, type IncomingNode } from '../../primitives/custody/dealing-target.ts'
import { errorCode } from '../../primitives/error.ts'
import { GROUP_LIMITS } from '../../primitives/custody/group-limits.ts'
import type { RpcKeptBox, RpcShareHolders, RpcShareReceipts } from '../../primitives/rpc-types.ts'
import { verify } from '../../primitives/signature.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'
import { rootsOf, splitKeys } from '../../privacy/packs/key-shares.ts'
import type { ShareSet } from '../../privacy/packs/key-shares.ts'
import { boxOffer, canTakeBox, sealBox } from '../../privacy/packs/share-box.ts'
import { holderKeyBytes, sealShareSet } from '../../privacy/packs/share-messages.ts'
import { followMembers } from '../actions/follow-members.ts'
import { getStateProof } from '../actions/get-state-proof.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { atOwnNode } from './own-node.ts'

/** Holders in one request. Their sealed shares must fit in a request body of 1 MiB. */
const HOLDERS_PER_REQUEST = 12
const SEALING_KEY_BYTES = 32
const SIGNATURE_BYTES = 64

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

interface Voter {
  readonly node: number
  readonly attestationKey: Uint8Array
}

export interface Holders {
  readonly threshold: number
  readonly voters: readonly Voter[]
  /** The voters that can take shares now, with their sealing keys. */
  readonly nodes: readonly (Voter & { readonly key: Uint8Array })[]
  /** Set while a planned change waits. */
  readonly planned?: {
    readonly proposal: string
    readonly presentVoters: readonly number[]
    readonly incoming: IncomingNode | undefined
  }
}

/** Whether a node's answer names other voters, or another planned change, than `holders` are for. */
export function areHoldersOutdated(
  { voters, planned }: Holders,
  nodeAnswer: { readonly voters: readonly number[]; readonly plan?: string },
): boolean {
  const present = planned?.presentVoters ?? voters.map(({ node }) => node)
  return String(nodeAnswer.voters) !== String(present) || nodeAnswer.plan !== planned?.proposal
}

/**
 * Fetches the sealing keys of the voters that can take shares now. The keys and the threshold are
 * checked against the member set, so the node that passes them on cannot make itself the only
 * holder. Throws `CLIENT_HOLDERS_TOO_FEW`.
 */
export async function findHolders(client: Client, signed: SignedOptions = {}): Promise<Holders> {
  const nodeAnswer = await atOwnNode(client, (node) => node.callSigned('chart_holders', {}, signed))
  let holders = verifiedHolders(client, nodeAnswer)
  // A key that does not verify, or another number of voters, may mean a change of members.
  const hasUnverifiedKey = holders.nodes.length < nodeAnswer.items.length
  const hasOtherVoterCount = client.chain.members.voters.length !== nodeAnswer.voters
  if (hasUnverifiedKey || hasOtherVoterCount) {
    await followMembers(client, signed)
    holders = verifiedHolders(client, nodeAnswer)
  }
  if (nodeAnswer.plan !== undefined) holders = await underPlan(client, holders, signed)
  if (holders.nodes.length < holders.threshold)
    throw tooFew(holders.nodes.length, holders.threshold, nodeAnswer.refusals)
  return holders
}

/** Returns the holders as they will be, or the present ones if the proof shows no plan. */
async function underPlan(
  client: Client,
  present: Holders,
  signed: SignedOptions,
): Promise<Holders> {
  const { value } = await getStateProof(client, { key: PLAN_STATE_KEY }, signed)
  if (value === undefined) return present
  const plan = decode(planRow, value)
  const presentVoters = present.voters.map(({ node }) => node)
  const { threshold, voters, incoming } = dealingTarget(presentVoters, plan)
  const stays = ({ node }: Voter): boolean => voters.includes(node)
  return {
    threshold,
    voters: present.voters.filter(stays),
    nodes: present.nodes.filter(stays),
    planned: { proposal: toHex(plan.proposal), presentVoters, incoming },
  }
}

/** Adds the node that will replace a voter, with the same shares as that voter. */
export function withIncoming<Part extends Voter>(
  dealt: Part[],
  planned: Holders['planned'],
): Part[] {
  if (planned?.incoming === undefined) return dealt
  const { replaces, ...incoming } = planned.incoming
  const copy = { ...dealt.find(({ node }) => node === replaces)!, ...incoming }
  return [...dealt, copy].sort((a, b) => a.node - b.node)
}

/** Returns the voters, and as `nodes` those whose sealing key bears their signature. */
function verifiedHolders({ chain }: Client, { items }: RpcShareHolders): Holders {
  const { voters } = chain.members
  const nodes = voters.flatMap(({ node, attestationKey }) => {
    const item = items.find((each) => each.node === node)
    if (item === undefined) return []
    const key = bytesOf('key', item.key, SEALING_KEY_BYTES)
    const signature = bytesOf('signature', item.signature, SIGNATURE_BYTES)
    return verify(attestationKey, holderKeyBytes(chain.id, node, key), signature)
      ? [{ node, key, attestationKey }]
      : []
  })
  return { threshold: releaseQuorum(voters.length), voters, nodes }
}

/** One voter's part of a dealing. */
export interface DealtShares extends Voter {
  readonly set: ShareSet
}

/** Splits the keys for every voter, and seals the shares of those that can take them now. */
export async function sealShares(
  { chain, random }: Client,
  { pack, entries }: PackKeys,
  number: number,
  { threshold, voters, nodes, planned }: Holders,
): Promise<{ dealt: DealtShares[]; deliveries: { node: number; sealed: Uint8Array }[] }> {
  const sets = await splitKeys({ pack, number, threshold }, entries, voters.length, random)
  const dealt = voters.map((voter, i) => ({ ...voter, set: sets[i]! }))
  const sealing = nodes.map(async ({ node, key }) => {
    const { set } = dealt.find((each) => each.node === node)!
    return { node, sealed: await sealShareSet(chain.id, key, set) }
  })
  return { dealt: withIncoming(dealt, planned), deliveries: await Promise.all(sealing) }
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
    const signature = bytesOf('signature', receipt.signature, SIGNATURE_BYTES)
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
  holders: Holders,
  signed: SignedOptions = {},
): Promise<SignedDealing> {
  const { dealt, deliveries } = await sealShares(client, keys, number, holders)
  const answers: RpcShareReceipts[] = []
  for (let first = 0; first < deliveries.length; first += HOLDERS_PER_REQUEST) {
    const batch = deliveries.slice(first, first + HOLDERS_PER_REQUEST)
    const shares = batch.map(({ node, sealed }) => ({ node, sealed: toHex(sealed) }))
    const params = { subject: toHex(keys.subject), pack: toHex(keys.pack), number, shares }
    answers.push(await atOwnNode(client, (node) => node.callSigned('chart_deal', params, signed)))
  }
  const { signers, refusals } = checkReceipts(client, dealt, {
    receipts: answers.flatMap((each) => each.receipts),
    refusals: answers.flatMap((each) => each.refusals),
  })
  if (signers.length < holders.threshold) throw tooFew(signers.length, holders.threshold, refusals)
  const send: SendBox = async (offer) => (await sendBoxes(client, [offer], signed))[0]
  return completeDealing(client, { dealt, signers }, send, signed)
}

/** Asks the signers to keep one box. Returns undefined before protocol 4. */
export type SendBox = (offer: string) => Promise<RpcKeptBox | undefined>

/** Asks the signers to keep absent voters' boxes. Returns a result for each, or none before protocol 4. */
export async function sendBoxes(
  client: Client,
  offers: readonly string[],
  signed: SignedOptions,
): Promise<readonly RpcKeptBox[]> {
  const options = { timeoutMs: GROUP_LIMITS.stageMsMax, ...signed }
  try {
    const params = { offers: [...offers] }
    return (await atOwnNode(client, (node) => node.callSigned('chart_keep', params, options))).items
  } catch (error) {
    if (isBeforeHandoff(error)) return []
    throw error
  }
}

/** Whether a call failed because the node or the network does not have protocol 4 yet. */
export const isBeforeHandoff = (error: unknown): boolean =>
  errorCode(error) === 'UPGRADE_VOTE_MISSING' || errorCode(error) === 'RPC_METHOD_UNKNOWN'

/**
 * Adds the absent voters to a dealing, by having the signers store a box of shares for each. With
 * its signers alone, a dealing might not survive the loss of the custodian's machine, which also
 * holds one of the shares. Throws `CLIENT_HOLDERS_TOO_FEW`.
 */
export async function completeDealing(
  client: Client,
  { dealt, signers }: { dealt: readonly DealtShares[]; signers: SignedDealing['holders'] },
  send: SendBox,
  signed: SignedOptions,
): Promise<SignedDealing> {
  const { pack, number, threshold } = dealt[0]!.set
  const dealing = { number, threshold, holders: signers.map(({ node, root }) => ({ node, root })) }
  const completing = dealt.map(async ({ set, ...voter }) => {
    const signer = signers.find(({ node }) => node === voter.node)
    if (signer !== undefined) return [signer]
    if (!canTakeBox(voter)) return []
    const box = await sealBox(client.chain.id, voter, set, client.random)
    const boxAnswer = await send(toBase64(encode(boxOffer, { pack, dealing, box })))
    if (boxAnswer === undefined) return []
    // An absent voter has signed no receipt, so its signature is all zeros.
    if (boxAnswer.keepers.length >= threshold)
      return [
        { node: voter.node, root: rootsOf(set).root, signature: new Uint8Array(SIGNATURE_BYTES) },
      ]
    // The voter may have been replaced, or have a new key. So the member set is refreshed for
    // the next attempt.
    await followMembers(client, signed)
    throw tooFew(boxAnswer.keepers.length, threshold, boxAnswer.refusals)
  })
  return { number, threshold, holders: (await Promise.all(completing)).flat() }
}

/** Builds the retryable error for a dealing that too few holders have taken. */
export function tooFew(
  answered: number,
  needed: number,
  refusals: RpcShareHolders['refusals'],
): Error {
  return clientError('CLIENT_HOLDERS_TOO_FEW', {
    retryable: true,
    details: { answered, needed, refusals },
  })
}

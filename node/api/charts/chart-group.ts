/** The methods of a group commit, for a caller that chart.ts has checked. */
import { setMaxListeners } from 'node:events'
import { fromHex, maybeFromBase64, toHex } from '../../../primitives/bytes.ts'
import { chartsEvents } from '../../../primitives/calls/charts/charts.ts'
import { newcomer, type Newcomer } from '../../../primitives/calls/charts/newcomers.ts'
import { decode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { GROUP_LIMITS } from '../../../primitives/custody/group-limits.ts'
import { BOX_BYTES_MAX, boxOffer } from '../../../privacy/packs/share-box.ts'
import type { BoxOffer } from '../../../privacy/packs/share-box.ts'
import { SEALED_ROUND_BYTES_MAX } from '../../../privacy/packs/share-messages.ts'
import { SEAL_LIMITS } from '../../../privacy/seal.ts'
import { isPublicError } from '../../../rpc/error-map.ts'
import type { OfferedPack, OfferedRound } from '../../../rpc/methods/chart-group.ts'
import type { TransactionGate } from '../../../rpc/methods/tx.ts'
import { rpcError } from '../../../rpc/refuse.ts'
import type {
  GroupStatus,
  KeptBoxes,
  StagedPacks,
  StagedRound,
} from '../../../rpc/shapes/chart-group.ts'
import type { PackStager, Receipt } from '../../charts/pack-stager.ts'
import type { RoundStager } from '../../charts/round-stager.ts'
import type { ShareNetwork } from '../../charts/share-network.ts'

/** Short, because the whole group waits for its slowest transaction. */
const COMMIT_WAIT_MS = 2_000

function decoded(text: string, path: string, bytesMax: number): Uint8Array {
  const bytes = maybeFromBase64(text)
  if (bytes !== undefined && bytes.length > 0 && bytes.length <= bytesMax) return bytes
  throw rpcError('RPC_PARAMS_INVALID', 'the parameters break the schema of the method', {
    issues: [{ path: `/params/${path}`, message: `must be 1 to ${bytesMax} bytes as base64` }],
  })
}

export async function stageGroup(
  stager: PackStager,
  offered: readonly OfferedPack[],
): Promise<StagedPacks['items']> {
  const packs = offered.map(({ subject, pack, shares, blob }, p) => ({
    subject: fromHex(subject),
    pack: fromHex(pack),
    shares: new Map(
      shares.map(({ node, sealed }, s) => [
        node,
        decoded(sealed, `packs/${p}/shares/${s}/sealed`, SEAL_LIMITS.sealedBytesMax),
      ]),
    ),
    blob: blob === undefined ? null : decoded(blob, `packs/${p}/blob`, GROUP_LIMITS.blobBytesMax),
  }))
  const json = ({ node, signature }: Receipt) => ({ node, signature: toHex(signature) })
  return (await stager.stage(packs)).map(({ shares, refusals, copies }) => ({
    shares: { receipts: shares.map(json), refusals },
    copies: copies.map(json),
  }))
}

export async function stageRound(
  stager: RoundStager,
  { items, shares }: OfferedRound,
): Promise<Pick<StagedRound, 'receipts' | 'refused'>> {
  const { receipts, refused } = await stager.stage({
    subjects: items.map(({ subject }) => fromHex(subject)),
    newcomers: items.map((item, i) => parseNewcomer(item.newcomer, i)),
    blobs: items.map(({ blob }, i) => decoded(blob, `items/${i}/blob`, GROUP_LIMITS.blobBytesMax)),
    shares: new Map(
      shares.map(({ node, sealed }, s) => [
        node,
        decoded(sealed, `shares/${s}/sealed`, SEALED_ROUND_BYTES_MAX),
      ]),
    ),
  })
  return {
    receipts: receipts.map((each) => ({ ...each, signature: toHex(each.signature) })),
    refused,
  }
}

function parseNewcomer(hex: string | undefined, at: number): Newcomer | null {
  try {
    return hex === undefined ? null : decode(newcomer, fromHex(hex))
  } catch (cause) {
    const message = `the parameter \`items/${at}/newcomer\` is not an encoded enrolment`
    throw new SteleError({ code: 'RPC_PARAMS_INVALID', message, cause })
  }
}

function parseOffer(text: string, at: number): BoxOffer {
  const bytes = decoded(text, `offers/${at}`, BOX_BYTES_MAX)
  try {
    return decode(boxOffer, bytes)
  } catch (cause) {
    const message = `item ${at} of the parameter \`offers\` is not an encoded box`
    throw new SteleError({ code: 'RPC_PARAMS_INVALID', message, cause })
  }
}

export async function keepBoxes(
  network: ShareNetwork,
  offers: readonly string[],
): Promise<KeptBoxes> {
  const keeping = offers.map(parseOffer).map(async (offer) => {
    const { answers, refusals } = await network.keep(offer)
    return { keepers: answers.map(({ node }) => node), refusals: [...refusals] }
  })
  return { items: await Promise.all(keeping) }
}

/** Transactions that arrive in one turn of the event loop are verified and proposed together. */
export async function commitGroup(
  gate: TransactionGate,
  transactions: readonly string[],
  signal: AbortSignal,
): Promise<GroupStatus> {
  setMaxListeners(0, signal)
  const committing = transactions.map(async (transaction) => {
    try {
      const { id } = await gate.send(fromHex(transaction))
      return await gate.wait(id, 'committed', COMMIT_WAIT_MS, signal)
    } catch (error) {
      if (isPublicError(error)) return null
      throw error
    }
  })
  const items = await Promise.all(committing)
  const only = items.length === 1 ? items[0] : undefined
  if (only?.status !== 'committed' && only?.status !== 'final') return { items }
  const { height, events } = await gate.receipt(only.id)
  const event = events.find(({ contract, name }) => contract === 'charts' && name === 'round')
  if (event === undefined) return { items }
  const { results } = decode(chartsEvents.round, fromHex(event.data))
  return { items, round: { height, results: toHex(results) } }
}

/** Verifies a block or a receipt against the voters of its height, and describes what that proves. */
import { blockHashOf } from '../../primitives/block.ts'
import { toHex } from '../../primitives/bytes.ts'
import { certificateQuorum } from '../../primitives/member-set.ts'
import { verifyFinality, type Finality, type ReceiptBundle } from '../../primitives/receipt.ts'
import { certifiersOf, type Chain } from '../chain.ts'
import { verifyReceipt, type ReceiptReport } from '../verify-receipt.ts'

/** What a block's header and certificate prove. Hashes are in hex. */
export interface VerifiedBlock {
  readonly height: number
  readonly hash: string
  readonly parent: string
  readonly timeMs: number
  readonly transactionCount: number
  /** The block that was signed: this one, or a later one whose history contains it. */
  readonly certifiedHeight: number
  readonly signers: readonly { readonly node: number; readonly member: number }[]
  readonly voterCount: number
  readonly quorum: number
  /** Whether the voters or their keys have changed since they signed. */
  readonly haveVotersChanged: boolean
}

/** A transaction's proven outcome, and the block that holds it. */
export interface VerifiedTransaction extends Pick<ReceiptReport, 'position' | 'code' | 'events'> {
  readonly id: string
  readonly block: VerifiedBlock
}

/** Throws PROOF_*, CERTIFICATE_*, CODEC_*, `HISTORY_INCOMPLETE` or `CLIENT_BLOCK_SUPERSEDED`. */
export function verifyBlock(chain: Chain, header: Uint8Array, finality: Finality): VerifiedBlock {
  const members = certifiersOf(chain, { header, finality })
  const { height, parent, timeMs, count } = verifyFinality(chain.id, members, header, finality)
  const { content, signatures } = finality.certificate
  const signers = members.voters.filter(({ node }) => signatures.some((each) => each.node === node))
  return {
    height: Number(height),
    hash: toHex(blockHashOf(chain.id, header)),
    parent: toHex(parent),
    timeMs: Number(timeMs),
    transactionCount: count,
    certifiedHeight: Number(content.height),
    signers: signers.map(({ node, member }) => ({ node, member })),
    voterCount: members.voters.length,
    quorum: certificateQuorum(members.voters.length),
    haveVotersChanged: members !== chain.members,
  }
}

/** Verifies a receipt and its block. Throws as `verifyBlock` does. */
export function verifyTransaction(chain: Chain, bundle: ReceiptBundle): VerifiedTransaction {
  const anchor = { id: chain.id, members: certifiersOf(chain, bundle) }
  const { transaction: id, position, code, events } = verifyReceipt(bundle, anchor)
  return { id, position, code, events, block: verifyBlock(chain, bundle.header, bundle.finality) }
}

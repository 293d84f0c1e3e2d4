/** Checks a saved proof bundle or receipt. No part of the file is sent to a node. */
import { blockHashOf } from '../../primitives/block.ts'
import { equalBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { decodeText } from '../../primitives/marked-text.ts'
import { decodeProofText, PROOF_BUNDLE_LIMITS } from '../../primitives/proof-bundle.ts'
import type { ProofBundle } from '../../primitives/proof-bundle.ts'
import { receiptBundle, type ReceiptBundle } from '../../primitives/receipt.ts'
import type { Chain } from '../chain.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { verifyProof } from '../verify-proof.ts'
import { checkSaid, parseReceiptFile } from './receipt-file.ts'
import { ONE_TRY, updateMembers } from './update-members.ts'
import { verifyBlock, verifyTransaction } from './verified-block.ts'
import type { VerifiedBlock, VerifiedTransaction } from './verified-block.ts'

/** A file that may hold a proof. `text` has no byte order mark and no surrounding white space. */
export interface ProofFile {
  readonly bytes: Uint8Array
  readonly text: string
}

/** What a file proves: a transaction, the value of a state key (null if it had none), or both. */
export interface LedgerProof {
  readonly transaction: VerifiedTransaction | undefined
  readonly state:
    | { readonly key: string; readonly value: string | null; readonly block: VerifiedBlock }
    | undefined
}

/** Reads a proof of any kind, in UTF-8 or UTF-16. Throws `CODEC_TOO_LARGE`. */
export async function readProofFile(file: Blob): Promise<ProofFile> {
  if (file.size > PROOF_BUNDLE_LIMITS.textBytesMax)
    throw new SteleError({ code: 'CODEC_TOO_LARGE', message: 'the file is larger than any proof' })
  const bytes = new Uint8Array(await file.arrayBuffer())
  return { bytes, text: decodeText(bytes).trim() }
}

/**
 * Verifies a proof bundle or a receipt against the present membership history of the network.
 * Throws as `verifyProof` does, or RECEIPT_*, `CLIENT_BLOCK_SUPERSEDED` or `CLIENT_UNREACHABLE`.
 */
export function checkLedgerProof(client: Client, file: ProofFile): Promise<LedgerProof> {
  // In a receipt's file, `bundle` is a string.
  const isBundle = /"bundle"\s*:\s*\{/.test(file.text)
  return isBundle ? checkBundle(client, file.text) : checkReceipt(client, file.bytes)
}

async function checkReceipt(client: Client, bytes: Uint8Array): Promise<LedgerProof> {
  const file = parseReceiptFile(bytes)
  const bundle = decodeReceipt(file.bundle)
  demandSameChain(client.chain, bundle.chain)
  await updateMembers(client, ONE_TRY)
  const transaction = verifyTransaction(client.chain, bundle)
  checkSaid(file)
  return { transaction, state: undefined }
}

/** Decodes a receipt. Any file of no known kind ends here, so the codec's own code would mislead. */
function decodeReceipt(bytes: Uint8Array): ReceiptBundle {
  try {
    return decode(receiptBundle, bytes)
  } catch (cause) {
    throw new SteleError({ code: 'RECEIPT_UNREADABLE', message: 'the file holds no proof', cause })
  }
}

async function checkBundle(client: Client, text: string): Promise<LedgerProof> {
  const { chain } = client
  const bundle = decodeProofText(utf8Bytes(text))
  demandSameChain(chain, bundle.chain)
  // The file's own checkpoint only shows that its parts fit together. Trust comes from `verifyPart`.
  const anchor =
    bundle.start === null
      ? { genesis: chain.genesis }
      : { checkpoint: blockHashOf(chain.id, bundle.start.header) }
  const { receipt, state } = verifyProof(text, anchor)
  await updateMembers(client, ONE_TRY)
  return {
    transaction: receipt && {
      id: receipt.transaction,
      position: receipt.position,
      code: receipt.code,
      events: receipt.events,
      block: verifyPart(chain, bundle, 'receipt', receipt),
    },
    state: state && {
      key: state.key,
      value: state.value,
      block: verifyPart(chain, bundle, 'state', state),
    },
  }
}

/** Verifies the block of one part against the voters that the network had, whichever the file names. */
function verifyPart(
  chain: Chain,
  bundle: ProofBundle,
  part: 'receipt' | 'state',
  { superseded }: { readonly superseded: boolean },
): VerifiedBlock {
  if (superseded) throw clientError('CLIENT_BLOCK_SUPERSEDED')
  const { header, certificate } = bundle.certified
  const earlier = bundle[part]?.block
  if (!earlier) return verifyBlock(chain, header, { certificate, descendant: null })
  return verifyBlock(chain, earlier.header, {
    certificate,
    descendant: { header, path: earlier.path },
  })
}

function demandSameChain({ id }: Chain, named: Uint8Array): void {
  if (!equalBytes(id, named))
    throw new SteleError({
      code: 'PROOF_WRONG_CHAIN',
      message: 'the proof is from another network',
    })
}

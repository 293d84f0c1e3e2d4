/** Finds out which nodes have carried out an erasure, from the ledger and from their receipts. */
import { maybeFromHex, toHex } from '../../primitives/bytes.ts'
import { erasureReceiptBytes } from '../../primitives/calls/charts/charts.ts'
import { erasureKeys, erasureRow } from '../../primitives/calls/erasures.ts'
import type { ErasureRow } from '../../primitives/calls/erasures.ts'
import { decode } from '../../primitives/codec.ts'
import { verify } from '../../primitives/signature.ts'
import { getStateProof } from '../actions/get-state-proof.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'

export interface Confirmations {
  /** The erasure as the ledger has it, with a verified proof. */
  readonly row: ErasureRow
  /** Verified receipts that the ledger does not have yet. */
  readonly receipts: readonly { readonly node: number; readonly signature: Uint8Array }[]
  /** The voters that have confirmed in neither way, each with the reason. */
  readonly missing: readonly { readonly node: number; readonly code: string }[]
  /** The members whose custodians have to confirm. Only this field is taken from the node unverified. */
  readonly custodians: readonly number[]
}

export async function collectConfirmations(
  client: Client,
  erasure: Uint8Array,
  options: SignedOptions = {},
): Promise<Confirmations> {
  const answer = await client.callSigned(
    'chart_erasureReceipts',
    { erasure: toHex(erasure) },
    options,
  )
  // The proof comes second, so that it has what reached the ledger in between. It also brings the
  // client's list of voters up to date.
  const { value } = await getStateProof(client, { key: erasureKeys.erasure(erasure) }, options)
  if (value === undefined) {
    throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: toHex(erasure) } })
  }
  const row = decode(erasureRow, value)
  const message = erasureReceiptBytes(client.chain.id, erasure)
  const receipts: Confirmations['receipts'][number][] = []
  const missing: Confirmations['missing'][number][] = []
  for (const { node, attestationKey } of client.chain.members.voters) {
    if (row.nodes.includes(node)) continue
    const given = answer.receipts.find((each) => each.node === node)
    const signature = given && maybeFromHex(given.signature)
    if (signature?.length === 64 && verify(attestationKey, message, signature)) {
      receipts.push({ node, signature })
      continue
    }
    const refusal = answer.refusals.find((each) => each.node === node)?.code ?? 'UNREACHABLE'
    missing.push({ node, code: given === undefined ? refusal : 'ERASURE_RECEIPT_INVALID' })
  }
  return { row, receipts, missing, custodians: answer.custodians }
}

import { createHash } from 'node:crypto'
import { equalBytes } from '../../primitives/bytes.ts'
import { blockHashOf } from '../../primitives/block.ts'
import type { BlockHeader } from '../../primitives/block.ts'
import type { Infer } from '../../primitives/codec.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import { followLinks, memberSetAt } from '../../primitives/member-history.ts'
import { memberSetHash } from '../../primitives/member-set.ts'
import type { MemberSet } from '../../primitives/member-set.ts'
import { verifyFinality } from '../../primitives/receipt.ts'
import { verify } from '../../primitives/signature.ts'
import { ArchiveReader, archiveBlock, archiveEnd, archiveError, decodeAs } from './format.ts'
import { isReceiptsOf, proposalItem, readBlock } from '../chain/block-check.ts'
import type { ReadBlock } from '../chain/block-check.ts'
import { snapshotProof } from '../snapshot/proof.ts'
import type { Trust } from '../snapshot/verify.ts'

export interface ArchiveReport { readonly from: number; readonly to: number; readonly blocks: number; readonly transactions: number; readonly bytes: number; readonly certifiedBy: readonly number[] }

export interface VerifyArchiveOptions {
  readonly signal?: AbortSignal
  readonly onProgress?: (height: number, to: number) => void
  /** Where each block's record stands. */
  readonly onBlock?: (height: number, at: number) => void
}

/**
 * Verifies an archive with no node: every block's transactions and receipts against the roots of its header, every header against the one before, and the last one by a certificate, from the first members on.
 * So every block in it is final. The certificate covers signatures of transactions, but not those of proposers, which are checked one by one. Throws ARCHIVE_*, CERTIFICATE_*, HISTORY_* or PROOF_*.
 */
export async function verifyArchive(path: string, { chain, trusted }: Trust, { signal, onProgress = () => {}, onBlock = () => {} }: VerifyArchiveOptions = {}): Promise<ArchiveReport> {
  const reader = await ArchiveReader.open(path, chain)
  try {
    const [from, to] = [Number(reader.head.from), Number(reader.head.to)]
    const end = await readEnd(reader, path, signal)
    const { finality, links } = decodeAs(snapshotProof, end.proof)
    const periods = followLinks(chain, trusted, links)
    const digest = createHash('sha256')
    let at = reader.start
    let transactions = 0
    let last: { readonly header: BlockHeader; readonly bytes: Uint8Array; readonly hash: Uint8Array } | undefined
    for (let height = from; height <= to; height++) {
      signal?.throwIfAborted()
      const record = await reader.record(at)
      if (record === undefined) throw unfinished(height, to)
      digest.update(record.payload)
      const block = decodeAs(archiveBlock, record.payload)
      const read = readChecked(block.data, chain, height)
      const { header, envelope } = read
      if (block.height !== BigInt(height) || header.height !== block.height) throw archiveError('heights ascend by one', { height })
      if (last !== undefined && !equalBytes(header.parent, last.hash)) throw archiveError('the parent is the block before', { height })
      if (!isReceiptsOf(block.receipts, read)) throw archiveError('the receipts are those of the header', { height })
      if (!isProposed(read, memberSetAt(periods, header.epoch, header.height).set)) throw archiveError('the proposer signed the header', { height })
      last = { header, bytes: envelope.header, hash: blockHashOf(chain, envelope.header) }
      transactions += read.transactions.length
      onBlock(height, at)
      onProgress(height, to)
      at = record.end
    }
    if (last === undefined) throw unfinished(to, to)
    if (!equalBytes(end.digest, digest.digest())) throw archiveError('the blocks are those that were written', { path })
    const { content } = finality.certificate
    verifyFinality(chain, memberSetAt(periods, content.epoch, content.height).set, last.bytes, finality)
    return { from, to, blocks: to - from + 1, transactions, bytes: await reader.bytes(), certifiedBy: finality.certificate.signatures.map(({ node }) => node) }
  } finally {
    await reader.close()
  }
}

/** The last record: what proves the blocks before it, and who could propose them. */
async function readEnd(reader: ArchiveReader, path: string, signal: AbortSignal | undefined): Promise<Infer<typeof archiveEnd>> {
  const to = Number(reader.head.to)
  let record = await reader.record(reader.start)
  for (let height = Number(reader.head.from); height <= to; height++) {
    signal?.throwIfAborted()
    if (record === undefined) throw unfinished(height, to)
    record = await reader.record(record.end)
  }
  if (record === undefined) throw unfinished(to, to)
  if (await reader.bytes() > record.end) throw archiveError('nothing follows the end', { path, bytes: await reader.bytes() - record.end })
  return decodeAs(archiveEnd, record.payload)
}

/** Whether the voter that the header names signed it. Nothing is said of a header under a set that no link proves: a recovery goes on from a change of members that was never certified. */
function isProposed(read: ReadBlock, set: MemberSet): boolean {
  const { header } = read
  if (!equalBytes(memberSetHash(header.chain, set), header.memberSet)) return true
  const proposer = set.voters.find(({ node }) => node === header.proposer)
  if (proposer === undefined) return false
  const { publicKey, message, signature } = proposalItem(read, proposer.attestationKey)
  return verify(publicKey, message, signature)
}

function unfinished(height: number, to: number): SteleError {
  return new SteleError({ code: 'ARCHIVE_UNFINISHED', message: 'the archive ends too early, or a record in it is damaged', details: { height, to } })
}

function readChecked(data: Uint8Array, chain: Uint8Array, height: number): ReturnType<typeof readBlock> {
  try {
    return readBlock(data, chain)
  } catch (error) {
    if (!(error instanceof SteleError) || errorCode(error) === 'INVARIANT_BROKEN') throw error
    throw archiveError('a block hangs together in itself', { height, ...error.details, code: error.code }, error)
  }
}


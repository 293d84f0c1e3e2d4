import { equalBytes } from '../../primitives/bytes.ts'
import { decode, encode, struct } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { begins, followLinks, memberSetAt, memberSetLinks } from '../../primitives/member-history.ts'
import type { MemberPeriod, MemberSetLink } from '../../primitives/member-history.ts'
import type { MemberSet } from '../../primitives/member-set.ts'
import { finalitySchema, verifyFinality } from '../../primitives/receipt.ts'
import { invalidSnapshot } from '../../state/snapshot/format.ts'
import type { ReadManifest } from '../../state/snapshot/format.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import type { ChainStore } from '../chain/chain-store.ts'

/** What proves a snapshot to somebody who knows genesis alone: its block is final by a certificate, and every step from the first members to those that made it. */
export const snapshotProof = struct({ finality: finalitySchema, links: memberSetLinks })
export type SnapshotProof = Infer<typeof snapshotProof>

export const PROOF_BYTES_MAX = 8 * 1024 * 1024

/** The proof of the snapshot at `height`; undefined until its block is final. `known`: the steps of an older snapshot, whose blocks may be pruned since. Throws `BLOCK_PRUNED` or `HISTORY_INCOMPLETE` when others have to tell them. */
export function buildProof(height: number, store: ChainStore, rules: ChainRules, known: readonly MemberSetLink[]): SnapshotProof | undefined {
  const finality = store.finality(height)
  if (finality === undefined) return undefined
  const certified = finality.certificate.content.height
  const periods = rules.periods.filter(({ from }) => from <= certified)
  const links = store.memberSetLinks(periods, Number(certified), known)
  const last = links.at(-1)
  if (periods.length === 1 || (last !== undefined && begins(last, periods.at(-1)!))) return { finality, links }
  throw new SteleError({ code: 'HISTORY_INCOMPLETE', message: 'the certificate of a change of members is not here', details: { height, certified: Number(certified) } })
}

/** Whether a snapshot, or what proves it, is missing or damaged. Others have the same: no reason to end a process whose state and ledger are whole. */
export function isUnprovable(error: unknown): boolean {
  return /^(BLOCK_PRUNED$|(SNAPSHOT|CODEC|CERTIFICATE|HISTORY|PROOF)_)/.test(errorCode(error) ?? '')
}

export const encodeProof = (proof: SnapshotProof): Uint8Array => encode(snapshotProof, proof)

/** Checks that the snapshot's block is final, from a trusted set on. Returns the proof and the voters of the snapshot's height. Throws `SNAPSHOT_INVALID`, CERTIFICATE_*, HISTORY_*, PROOF_* or CODEC_*. */
export function checkProof({ manifest, header, block }: ReadManifest, bytes: Uint8Array, chain: Uint8Array, trusted: MemberPeriod): SnapshotProof & { readonly set: MemberSet } {
  const proof = decode(snapshotProof, bytes, { maxBytes: PROOF_BYTES_MAX })
  const periods = followLinks(chain, trusted, proof.links)
  const { content } = proof.finality.certificate
  verifyFinality(chain, memberSetAt(periods, content.epoch, content.height).set, manifest.header, proof.finality)
  if (proof.finality.descendant === null && !equalBytes(content.block, block)) throw invalidSnapshot('the certificate is for the snapshot\'s block')
  return { ...proof, set: memberSetAt(periods, header.epoch, header.height).set }
}

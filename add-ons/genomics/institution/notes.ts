/** How the notes of packed entries mark genomes and use limits, and what a record of limits holds. */
import { parseLimits } from '../../../interop/genomes/data-use.ts'
import { concatBytes, equalBytes, utf8Bytes } from '../../../primitives/bytes.ts'

/** Limits come from the patient's signed `form`, or from the `patient` directly. */
const KINDS = ['genome', 'form', 'patient'] as const
export const GENOMIC_NOTES = 'stele-genomics'
const PREFIX = utf8Bytes(`${GENOMIC_NOTES}-1`)

export interface GenomicNote {
  readonly kind: (typeof KINDS)[number]
  /** SHA-256 of the content. */
  readonly digest: Uint8Array
}

export const encodeGenomicNote = ({ kind, digest }: GenomicNote): Uint8Array =>
  concatBytes(PREFIX, Uint8Array.of(KINDS.indexOf(kind)), digest)

/** Undefined for any other note. */
export function decodeGenomicNote(note: Uint8Array | undefined): GenomicNote | undefined {
  if (note === undefined || !equalBytes(note.subarray(0, PREFIX.length), PREFIX)) return undefined
  const kind = KINDS[note[PREFIX.length]!]
  return kind && { kind, digest: note.subarray(PREFIX.length + 1) }
}

export const encodeLimits = (limits: readonly string[]): Uint8Array =>
  utf8Bytes(`${limits.join(' ') || 'none'}\n`)

export const decodeLimits = (content: Uint8Array): string[] =>
  parseLimits(new TextDecoder().decode(content))

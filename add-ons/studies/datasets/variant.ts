/** The variant that a study's column asks about, written as `GRCh38:17:43071077:T:C`. */
import {
  contigOf,
  trimAllele,
  type Allele,
  type Assembly,
} from '../../../interop/genomes/alleles.ts'

/** Assembly, chromosome, and then POS, REF and ALT as in a VCF file. */
const VARIANT = /^(GRCh3[78]):([\w.]{1,32}):([1-9]\d{0,8}):([ACGT]{1,200}):([ACGT]{1,200})$/

export interface Variant extends Pick<Allele, 'start' | 'ref' | 'alt'> {
  readonly assembly: Assembly
  readonly contig: string
}

/** Undefined if it is written otherwise, or changes nothing. */
export function parseVariant(text: string): Variant | undefined {
  const [, assembly, contig, position, reference, alternate] = VARIANT.exec(text) ?? []
  if (reference === alternate) return undefined
  const { start, ref, alt } = trimAllele(Number(position) - 1, reference!, alternate!)
  return { assembly: assembly as Assembly, contig: contigOf(contig!), start, ref, alt }
}

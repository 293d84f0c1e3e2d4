/** One data line of a VCF file, after parsing. */

export interface Call {
  /** One for each chromosome copy: 0 is the reference, 1 the first ALT, and -1 a missing call. */
  readonly alleles: readonly number[]
  /** As written, in the order of the site's `keys`. The last ones may be left out. */
  readonly values: readonly string[]
}

export interface Site {
  readonly chrom: string
  /** The position on the chromosome, counted from 1. */
  readonly pos: number
  readonly id: string
  readonly ref: string
  readonly alts: readonly string[]
  readonly filter: string
  readonly info: ReadonlyMap<string, string>
  readonly keys: readonly string[]
  readonly calls: readonly Call[]
}

/** What the gateway asks the custodian about genomes. Genotypes stay in the custodian. */
import { ASSEMBLIES } from '../../interop/genomes/alleles.ts'
import { RESEARCH_USES, TERMS_MAX } from '../../interop/genomes/data-use.ts'
import { array, boolean, fixedBytes, oneOf, optional, struct } from '../../primitives/codec.ts'
import { text, u32, type Infer } from '../../primitives/codec.ts'

export const BASES_MAX = 10_000
const word = text({ max: 128 })
const words = array(word, { max: TERMS_MAX })
const bases = optional(text({ max: BASES_MAX }))

/** Null matches anything. Bases are trimmed as by `trimAllele`. */
const variantQuery = struct({
  assembly: oneOf(...ASSEMBLIES),
  contig: word,
  start: u32,
  /** With an end, an allele must overlap the range. Without, it must begin at `start`. */
  end: optional(u32),
  ref: bases,
  alt: bases,
  type: optional(word),
})
export type VariantQuery = Infer<typeof variantQuery>

export const countRequest = struct({
  query: variantQuery,
  use: struct({
    purpose: oneOf(...RESEARCH_USES),
    disease: word,
    client: word,
    commercial: boolean,
    meets: words,
    regions: words,
  }),
})
export type CountRequest = Infer<typeof countRequest>

export const genomeCount = struct({
  carriers: u32,
  /** At most two for each carrier. */
  alleles: u32,
  /** Everyone who was looked at, carrier or not. */
  people: array(fixedBytes(32), { max: 1_000_000 }),
  /** A digest of these people's genomic records. */
  cohort: fixedBytes(32),
})
export type GenomeCount = Infer<typeof genomeCount>

export const genomeStatus = struct({
  genomes: u32,
  limits: words,
  isOwnChoice: boolean,
  /** The patient refuses all research, or some, on the ledger. */
  refusesResearch: boolean,
})
export type GenomeStatus = Infer<typeof genomeStatus>

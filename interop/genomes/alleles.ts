/**
 * One spelling for each assembly, chromosome and allele, so that files and questions can be
 * compared.
 */
import type { Site } from './site-types.ts'

export const ASSEMBLIES = ['GRCh38', 'GRCh37'] as const
export type Assembly = (typeof ASSEMBLIES)[number]

export const VARIANT_TYPES = ['SNP', 'MNP', 'INS', 'DEL', 'INDEL', 'DUP', 'INV', 'CNV', 'BND']

/** An allele in normal form. Positions count from 0, and `end` is exclusive. */
export interface Allele {
  readonly start: number
  readonly end: number
  /** Without the bases that both share. A structural variant has `alt` as in the file. */
  readonly ref: string
  readonly alt: string
  readonly type: string
  /** How far an insertion or deletion can move right within the bases that were given. */
  readonly slack: number
}

const ASSEMBLY_NAMES: Readonly<Record<Assembly, RegExp>> = {
  GRCh38: /grch38|hg38|hs38|assembly38|GCF_000001405\.(2[6-9]|[34]\d)/i,
  GRCh37: /grch37|hg19|hs37|g1k_v37|\bb37|assembly19|GCF_000001405\.(1[3-9]|2[0-5])/i,
}

export const assembliesNamed = (text: string): Assembly[] =>
  ASSEMBLIES.filter((each) => ASSEMBLY_NAMES[each].test(text))

/** The assembly that a text names. Undefined if it names none, or both. */
export function assemblyNamed(text: string): Assembly | undefined {
  const named = assembliesNamed(text)
  return named.length === 1 ? named[0] : undefined
}

/** PLINK numbers the last chromosomes, and gives the pseudoautosomal regions of X other names. */
const ALIASES = new Map(
  Object.entries({
    X: '23 25 XY PAR1 PAR2',
    Y: '24',
    MT: '26 M MITO NC_012920 J01415',
  }).flatMap(([contig, names]) => names.split(' ').map((name) => [name, contig] as const)),
)
/** GenBank's accessions of chromosomes 1 to Y are CM000663 to CM000686. */
const GENBANK_BEFORE_FIRST = 662

/**
 * Normalizes a chromosome's name. "chr7", "07", "NC_000007.14" and "CM000669.2" give "7". "23"
 * gives "X".
 */
export function contigOf(name: string): string {
  const bare = name.replace(/^(refseq:|chr(om(osome)?)?_?)/i, '').toUpperCase()
  const accession = bare.replace(/\.\d+$/, '')
  const contig = chromosomeOfAccession(accession) ?? bare
  const alias = ALIASES.get(contig) ?? ALIASES.get(accession)
  return alias ?? contig.replace(/^0(?=\d$)/, '')
}

/** The number, from 1 to 24, of the chromosome that a GenBank or RefSeq accession names. */
function chromosomeOfAccession(accession: string): string | undefined {
  const genBank = /^CM000(66[3-9]|67\d|68[0-6])$/.exec(accession)?.[1]
  if (genBank !== undefined) return String(Number(genBank) - GENBANK_BEFORE_FIRST)
  return /^NC_0000(0[1-9]|1\d|2[0-4])$/.exec(accession)?.[1]
}

/** Removes shared bases at the end and then at the start, which moves an indel furthest left. */
export function trimAllele(position: number, reference: string, alternate: string): Allele {
  const fullRef = reference.toUpperCase()
  const fullAlt = alternate.toUpperCase()
  const shorter = Math.min(fullRef.length, fullAlt.length)
  let prefix = 0
  let suffix = 0
  while (suffix < shorter && fullRef.at(-1 - suffix) === fullAlt.at(-1 - suffix)) suffix++
  while (prefix < shorter && fullRef[prefix] === fullAlt[prefix]) prefix++
  // In a repeat, the shared prefix and suffix overlap. The suffix is removed whole.
  const trimmedPrefix = Math.min(prefix, shorter - suffix)
  const ref = fullRef.slice(trimmedPrefix, fullRef.length - suffix)
  const alt = fullAlt.slice(trimmedPrefix, fullAlt.length - suffix)
  const start = position + trimmedPrefix
  const end = start + Math.max(ref.length, 1)
  return { start, end, ref, alt, type: typeOf(ref, alt), slack: prefix - trimmedPrefix }
}

function typeOf(ref: string, alt: string): string {
  if (ref.length === alt.length) return ref.length === 1 ? 'SNP' : 'MNP'
  if (ref === '') return 'INS'
  return alt === '' ? 'DEL' : 'INDEL'
}

/** The value of an INFO field for one ALT allele, from 0. A single value holds for all. */
function valueFor({ info }: Site, key: string, at: number): string | undefined {
  const values = info.get(key)?.split(',', at + 2)
  return values?.length === 1 ? values[0] : values?.[at]
}

/**
 * Normalizes a site's ALT allele number `at`, from 0. Undefined for `*`, `<NON_REF>` and the like.
 */
export function alleleOf(site: Site, at: number): Allele | undefined {
  const { pos, ref, alts } = site
  const alt = alts[at]!
  if (/^[ACGTN]+$/i.test(alt)) return trimAllele(pos - 1, ref, alt)
  if (alt === '*') return undefined
  const type = alt.startsWith('<') ? /^<(\w+)/.exec(alt)?.[1] : 'BND'
  if (type === undefined || !VARIANT_TYPES.includes(type)) return undefined
  // POS counts from 1 and is the base before a symbolic allele, so it is that allele's start.
  const start = type === 'BND' ? pos - 1 : pos
  const end = Math.max(structuralEnd(site, at, type, start), start + 1)
  return { start, end, ref: '', alt, type, slack: 0 }
}

/** Where a structural variant ends: at END, or else after SVLEN bases. An insertion spans none. */
function structuralEnd(site: Site, at: number, type: string, start: number): number {
  const statedEnd = Number(site.info.get('END'))
  if (!Number.isNaN(statedEnd) && statedEnd !== 0) return statedEnd
  if (type === 'INS') return start
  const length = Math.abs(Number(valueFor(site, 'SVLEN', at)))
  return Number.isNaN(length) ? start : start + length
}

/** One spelling for each assembly, chromosome and allele, so that files and questions can be compared. */
import type { Site } from './site.ts'

export const ASSEMBLIES = ['GRCh38', 'GRCh37'] as const
export type Assembly = (typeof ASSEMBLIES)[number]

export const VARIANT_TYPES = ['SNP', 'MNP', 'INS', 'DEL', 'INDEL', 'DUP', 'INV', 'CNV', 'BND']

/** Positions count from 0, and `end` is exclusive. */
export interface Allele {
  readonly start: number
  readonly end: number
  /** Without the bases that both share. A structural variant has `alt` as in the file. */
  readonly ref: string
  readonly alt: string
  readonly type: string
}

const CHROMOSOME_1 = { GRCh38: 248_956_422, GRCh37: 249_250_621 } as const

export function assemblyNamed(text: string): Assembly | undefined {
  if (/grch38|hg38|hs38|assembly38|GCF_000001405\.(2[6-9]|[34]\d)/i.test(text)) return 'GRCh38'
  const isOlder = /grch37|hg19|hs37|g1k_v37|\bb37|assembly19|GCF_000001405\.(1[3-9]|2[0-5])/i
  return isOlder.test(text) ? 'GRCh37' : undefined
}

export const assemblyOfLength = (contig: string, length: number): Assembly | undefined =>
  contigOf(contig) === '1' ? ASSEMBLIES.find((each) => CHROMOSOME_1[each] === length) : undefined

/** "chr7", "7" and "NC_000007.14" give "7". */
export function contigOf(name: string): string {
  const bare = name.replace(/^(refseq:|chr)/i, '').toUpperCase()
  const number = Number(/^NC_0000([01]\d|2[0-4])\.\d+$/.exec(bare)?.[1])
  if (number > 0) return number === 23 ? 'X' : number === 24 ? 'Y' : String(number)
  return bare === 'M' || bare === 'NC_012920.1' ? 'MT' : bare
}

/** Removes shared bases at the end while each side keeps one, and then those at the start. */
export function trimAllele(position: number, reference: string, alternate: string): Allele {
  const [r, a] = [reference.toUpperCase(), alternate.toUpperCase()]
  const shorter = Math.min(r.length, a.length)
  let [head, tail] = [0, 0]
  while (tail < shorter - 1 && r.at(-1 - tail) === a.at(-1 - tail)) tail++
  while (head < shorter - tail && r[head] === a[head]) head++
  const [ref, alt] = [r.slice(head, r.length - tail), a.slice(head, a.length - tail)]
  const start = position + head
  return { start, end: start + Math.max(ref.length, 1), ref, alt, type: typeOf(ref, alt) }
}

function typeOf(ref: string, alt: string): string {
  if (ref.length === alt.length) return ref.length === 1 ? 'SNP' : 'MNP'
  return ref === '' ? 'INS' : alt === '' ? 'DEL' : 'INDEL'
}

/** The value of an INFO field for one ALT allele, counted from 0. */
export function valueFor({ info }: Site, key: string, at: number): string | undefined {
  const values = info.get(key)?.split(',')
  return values?.length === 1 ? values[0] : values?.[at]
}

/** Undefined for a placeholder such as `*` or `<NON_REF>`. `at` counts ALT alleles from 0. */
export function alleleOf(site: Site, at: number): Allele | undefined {
  const { pos, ref, alts } = site
  const alt = alts[at]!
  if (/^[ACGTN]+$/i.test(alt)) return trimAllele(pos - 1, ref, alt)
  const type = alt.startsWith('<') ? /^<(\w+)/.exec(alt)?.[1] : alt === '*' ? undefined : 'BND'
  if (type === undefined || !VARIANT_TYPES.includes(type)) return undefined
  // POS is the base before a symbolic allele.
  const start = type === 'BND' ? pos - 1 : pos
  const length = type === 'INS' ? 0 : Math.abs(Number(valueFor(site, 'SVLEN', at)) || 0)
  const end = Number(site.info.get('END')) || start + length
  return { start, end: Math.max(end, start + 1), ref: '', alt, type }
}

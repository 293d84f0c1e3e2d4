/** Reads one data line of a VCF file. Only a fault in a part that Stele stores refuses the line. */
import { fail, quote } from '../../../interop/genomes/errors.ts'
import type { FieldType, VcfHeader } from './header.ts'
import type { Tolerate } from './warnings.ts'
import type { Call, Site } from '../../../interop/genomes/site-types.ts'

/** VCF reserves the eight lowest 32-bit integers. */
const INTEGER = { min: -(2 ** 31) + 8, max: 2 ** 31 - 1 } as const
const FLOAT = /^[-+]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?|inf|infinity|nan)$/i
/** Bases, a spanning deletion, a symbolic allele, a breakend or a single breakend. */
const ALT =
  /^(?:[ACGTN]+|\*|<[^\s<>]+>|(?:[ACGTN]+|\.)([[\]])[^\s[\]]+:\d+\1|([[\]])[^\s[\]]+:\d+\2(?:[ACGTN]+|\.)|\.[ACGTN]+|[ACGTN]+\.)$/i
/**
 * What arrays and their converters write in place of bases: I and D for an insertion and a deletion,
 * a dash or 0 for an absent allele, and IUPAC's codes for an ambiguous base.
 */
const UNSPELLED = /^(?:[-+0I]|INS|DEL|[ACGTNRYSWKMBDHV]+)$/i
const BASES = /^[ACGTN]+$/i
const GENOTYPE = /^[/|]?(?:\d+|\.)(?:[/|](?:\d+|\.))*$/
const PLOIDY_MAX = 1_000
/** Each ALT allele is compared with REF, so their product bounds the work. */
const COMPARED_BASES_MAX = 2 ** 25
const STORED = { info: ['END', 'SVLEN'], format: ['GT', 'DP', 'GQ', 'PS', 'FT'] }
/** ID, QUAL and INFO. */
const OPTIONAL_COLUMNS = [2, 5, 7]

/** Reports a fault in one INFO or FORMAT field. */
type Report = (kind: keyof typeof STORED, key: string, cause: string) => void

/** Undefined for a site whose alleles are not spelled out, which no question could match. */
export function readSite(header: VcfHeader, line: string, tolerate: Tolerate): Site | undefined {
  const report: Report = (kind, key, cause) =>
    STORED[kind].includes(key) ? fail(cause) : tolerate(`${kind} ${quote(key)}`, cause)
  const cells = line.split('\t')
  const expected = header.samples.length === 0 ? 8 : 9 + header.samples.length
  if (cells.length !== expected)
    fail(`the line has ${cells.length} tab-separated columns, and the header has ${expected}`)
  for (let at = cells.indexOf(''); at >= 0; at = cells.indexOf('', at)) {
    const cause = `column ${at + 1} is empty; write a dot for a missing value`
    if (!OPTIONAL_COLUMNS.includes(at)) fail(cause)
    tolerate('empty column', cause)
    cells[at] = '.'
  }
  const [chrom = '', pos = '', id = '', ref = '', alt = '', qual = '', filter = '', info = ''] =
    cells
  if (/^#|[\s,"]/.test(chrom)) fail(`CHROM ${quote(chrom)} is not the name of a sequence`)
  if (!/^\d+$/.test(pos) || Number(pos) > INTEGER.max)
    fail(`POS ${quote(pos)} is not a whole number from 0 to ${INTEGER.max}`)
  if (/\s/.test(id)) tolerate('ID', `ID ${quote(id)} has white space`)
  const alts = alt === '.' ? [] : alt.split(',')
  const unspelled =
    ref === '.' ? ref : [ref, ...alts].find((each) => !BASES.test(each) && UNSPELLED.test(each))
  if (unspelled !== undefined) {
    tolerate('allele', `a site has the allele ${quote(unspelled)} in place of bases`)
    return undefined
  }
  if (!BASES.test(ref)) fail(`REF ${quote(ref)} may have only the bases A, C, G, T and N`)
  if (ref.length * alts.length > COMPARED_BASES_MAX)
    fail(`REF is too long for ${alts.length} ALT alleles; split the site with bcftools norm`)
  for (const each of alts)
    if (!ALT.test(each)) fail(`ALT ${quote(each)} is not bases, *, a symbolic allele or a breakend`)
  if (qual !== '.' && (!FLOAT.test(qual) || Number(qual) < 0))
    tolerate('QUAL', `QUAL ${quote(qual)} is not a number of at least 0`)
  if (/\s|(^|;)0?(;|$)/.test(filter)) fail(`FILTER ${quote(filter)} is not a list of filter names`)
  const keys = cells[8]?.split(':') ?? []
  if (keys.indexOf('GT') > 0) fail('GT must be the first key of FORMAT')
  const seen = new Set<string>()
  for (const key of keys) {
    const isRepeated = seen.size === seen.add(key).size
    if (!isRepeated && /^\S+$/.test(key)) continue
    const cause = `FORMAT ${quote(cells[8]!)} has an empty or repeated key, or white space`
    report('format', key.trim(), cause)
  }
  // Most samples of a cohort have one of a few values.
  const known = new Map<string, Call>()
  const calls = cells.slice(9).map((cell, at) => {
    const call =
      known.get(cell) ?? readCall(header, keys, cell, alts.length, header.samples[at]!, report)
    known.set(cell, call)
    return call
  })
  const fields = readInfo(header, info, alts.length, report)
  return { chrom, pos: Number(pos), id, ref, alts, filter, info: fields, keys, calls }
}

function readInfo(
  header: VcfHeader,
  text: string,
  altCount: number,
  report: Report,
): Map<string, string> {
  const fields = new Map<string, string>()
  for (const entry of text === '.' ? [] : text.replace(/;$/, '').split(';')) {
    const at = entry.indexOf('=')
    const [key, value] = at < 0 ? [entry, ''] : [entry.slice(0, at), entry.slice(at + 1)]
    if (!/^\S+$/.test(key))
      report('info', key.trim(), `INFO has a key that is empty or has white space: ${quote(key)}`)
    if (fields.has(key) && header.isStrict) report('info', key, `INFO gives ${quote(key)} twice`)
    fields.set(key, value)
    const fault = faultOf(header, header.info.get(key), value, altCount)
    if (fault !== undefined) report('info', key, `INFO ${quote(key)} ${fault}`)
  }
  return fields
}

function readCall(
  header: VcfHeader,
  keys: readonly string[],
  cell: string,
  altCount: number,
  sample: string,
  report: Report,
): Call {
  const values = cell.split(':')
  if (values.length > keys.length)
    fail(`sample ${quote(sample)} has more values than FORMAT has keys`)
  let alleles: number[] = []
  for (const [at, value] of values.entries()) {
    const key = keys[at]!
    if (key !== 'GT') {
      const fault = faultOf(header, header.format.get(key), value, altCount)
      if (fault !== undefined)
        report('format', key, `${quote(key)} of sample ${quote(sample)} ${fault}`)
      continue
    }
    if (value.length > 2 * PLOIDY_MAX || !GENOTYPE.test(value))
      fail(`GT of sample ${quote(sample)} is ${quote(value)}, not a genotype such as 0/1`)
    alleles = value.match(/\d+|\./g)!.map((each) => (each === '.' ? -1 : Number(each)))
    if (alleles.some((allele) => allele > altCount))
      fail(`GT of sample ${quote(sample)} is ${quote(value)}, but ALT lists only ${altCount}`)
  }
  return { alleles, values }
}

/** A field that the header does not declare may hold anything. */
function faultOf(
  { isStrict }: VcfHeader,
  field: FieldType | undefined,
  text: string,
  altCount: number,
): string | undefined {
  if (field === undefined || text === '.') return undefined
  const { number, type } = field
  if (type === 'Flag') return /^[01]?$/.test(text) ? undefined : 'is a flag and takes no value'
  const values = text.split(',')
  const count = number === 'A' ? altCount : number === 'R' ? altCount + 1 : Number(number)
  if (isStrict && altCount > 0 && count > 0 && values.length !== count)
    return `has ${values.length} values, and Number=${number} asks for ${count}`
  const wrong = values.find((value) => value !== '.' && !fits(type, value))
  if (wrong === undefined) return undefined
  const range = type === 'Integer' ? ` from ${INTEGER.min} to ${INTEGER.max}` : ''
  return `is ${quote(wrong)}, which is no ${type}${range}`
}

function fits(type: string, value: string): boolean {
  if (type === 'Integer')
    return /^[-+]?\d+$/.test(value) && Number(value) >= INTEGER.min && Number(value) <= INTEGER.max
  if (type === 'Float') return FLOAT.test(value)
  return type !== 'Character' || [...value].length === 1
}

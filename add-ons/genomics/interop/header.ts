/** Reads and checks the header of a VCF file. */
import { AssemblyEvidence } from './assembly.ts'
import { fail, quote } from '../../../interop/genomes/errors.ts'

export interface FieldType {
  readonly number: string
  readonly type: string
}

export interface VcfHeader {
  /** Such as "4.3". */
  readonly version: string
  /** From 4.3 on, the specification fixes reserved fields, and value counts are checked. */
  readonly isStrict: boolean
  readonly info: Map<string, FieldType>
  readonly format: Map<string, FieldType>
  samples: readonly string[]
  readonly evidence: AssemblyEvidence
  /** Known after the column line. It may be none of `ASSEMBLIES`. */
  assembly: string | undefined
}

const reserved = (table: string): ReadonlyMap<string, FieldType> =>
  new Map(
    table.split(/,\s*/).flatMap((row) => {
      const [number, type, ...ids] = row.split(' ') as [string, string, ...string[]]
      return ids.map((id) => [id, { number, type }] as const)
    }),
  )

/** Number, Type and IDs, from tables 1 and 2 of the VCF 4.3 specification. */
const RESERVED = {
  INFO: reserved(`1 String AA, A Integer AC, R Integer AD ADF ADR, A Float AF, 1 Float BQ,
    1 Integer AN DP END MQ0 NS, A String CIGAR, 0 Flag DB H2 H3 SOMATIC VALIDATED 1000G`),
  FORMAT: reserved(`R Integer AD ADF ADR, 1 Integer DP GQ MQ PQ PS, A Integer EC, 1 String FT GT,
    G Float GL GP, 2 Integer HQ, G Integer PL`),
}
const COLUMNS = ['#CHROM', 'POS', 'ID', 'REF', 'ALT', 'QUAL', 'FILTER', 'INFO']
const TYPES = ['Integer', 'Float', 'Character', 'String']
const STRUCTURED = ['INFO', 'FORMAT', 'FILTER', 'ALT', 'contig', 'META', 'SAMPLE', 'PEDIGREE']
const FIELD =
  /\s*([^\s=,"]+)=("(?:[^"\\]|\\.)*"(?:;"[^"]*")*|\[[^[\]]*\](?=,|$)|[^,"][^,]*|)(?:,|$)/y
const META_LINE_MAX = 2 ** 20

/** Undefined if the line does not begin a VCF file of a known version. */
export function beginHeader(line: string): VcfHeader | undefined {
  const version = /^##fileformat=VCFv(4\.[0-5])$/.exec(line)?.[1]
  if (version === undefined) return undefined
  const isStrict = version >= '4.3'
  return {
    version,
    isStrict,
    info: new Map(isStrict ? RESERVED.INFO : []),
    format: new Map(isStrict ? RESERVED.FORMAT : []),
    samples: [],
    evidence: new AssemblyEvidence(),
    assembly: undefined,
  }
}

/** Takes what it can from the line before it fails. */
export function readMetaLine(header: VcfHeader, line: string): void {
  const [, key, value] = /^##([^=]+)=(.+)$/s.exec(line) ?? []
  if (key === undefined || value === undefined) fail('a header line must be ##key=value')
  if (key === 'reference') header.evidence.addName(value)
  if ((key === 'assembly' || key === 'pedigreeDB') && !isLocation(value))
    fail(`##${key} must be a valid URL`)
  // Before 4.3, these two had no fixed form.
  if (!STRUCTURED.includes(key) || (!header.isStrict && /^(PEDIGREE|SAMPLE)$/.test(key))) return
  const fields = fieldsOf(key, value)
  const id = fields.get('ID')
  if (!id) fail(`##${key} needs an ID`)
  if (key === 'contig') {
    header.evidence.addContig(id, Number(fields.get('length')))
    header.evidence.addName(fields.get('assembly') ?? '')
  }
  if (/\s/.test(id) && key !== 'FILTER') fail(`the ${key} ID ${quote(id)} has white space`)
  if (header.version < '4.4' && key !== 'contig') checkOrder(key, [...fields.keys()])
  const number = fields.get('Number')
  const type = fields.get('Type')
  const isTyped = key === 'INFO' || key === 'FORMAT' || key === 'META'
  if (number === undefined ? isTyped : !/^(\d+|[ARGPM.]|L[ARG])$/.test(number))
    fail(`the Number of ${key} ${quote(id)} must be a whole number, A, R, G or a dot`)
  const types = key === 'FORMAT' ? TYPES : [...TYPES, 'Flag']
  if (type === undefined ? isTyped : !types.includes(type))
    fail(`the Type of ${key} ${quote(id)} must be one of ${types.join(', ')}`)
  if (/^(INFO|FORMAT|FILTER|ALT)$/.test(key) && fields.get('Description')?.[0] !== '"')
    fail(`${key} ${quote(id)} needs a Description in double quotes`)
  if (key === 'INFO' || key === 'FORMAT') declare(header, key, id, { number: number!, type: type! })
  else checkNames(key, id, fields)
}

function fieldsOf(key: string, value: string): Map<string, string> {
  if (value.length > META_LINE_MAX) fail(`##${key} is longer than 1 MiB`)
  if (!value.startsWith('<') || !value.endsWith('>')) fail(`##${key} must be enclosed in < and >`)
  const inner = value.slice(1, -1)
  const fields = new Map<string, string>()
  for (let at = 0; at < inner.length; at = FIELD.lastIndex) {
    FIELD.lastIndex = at
    const [, name, text] = FIELD.exec(inner) ?? []
    if (name === undefined)
      fail(`##${key} needs name=value with closed quotes at ${quote(inner.slice(at))}`)
    if (fields.has(name)) fail(`##${key} gives ${quote(name)} twice`)
    fields.set(name, text!)
  }
  return fields
}

function checkOrder(key: string, names: readonly string[]): void {
  const hasOrder = key === 'INFO' || key === 'FORMAT' || key === 'ALT'
  const order = hasOrder ? ['ID', 'Number', 'Type', 'Description'] : ['ID']
  const expected = order.filter((name) => names.includes(name))
  if (expected.some((name, at) => names[at] !== name))
    fail(`##${key} must begin with ${expected.join(', ')}, in this order`)
}

function declare(header: VcfHeader, key: 'INFO' | 'FORMAT', id: string, field: FieldType): void {
  header[key === 'INFO' ? 'info' : 'format'].set(id, field)
  const fixed = header.isStrict ? RESERVED[key].get(id) : undefined
  if (fixed !== undefined && (fixed.number !== field.number || fixed.type !== field.type))
    fail(`${key} ${id} is reserved, and must have Number=${fixed.number} and Type=${fixed.type}`)
}

function checkNames(key: string, id: string, fields: Map<string, string>): void {
  if (key === 'ALT' && /[<>]/.test(id)) fail(`the ALT ID ${quote(id)} has an angle bracket`)
  if (key === 'ALT' && id.includes(':') && !/^(DEL|INS|DUP|INV|CNV|BND):/.test(id))
    fail(
      `the ALT ID ${quote(id)} has subtypes, so it must begin with DEL, INS, DUP, INV, CNV or BND`,
    )
  if (key === 'META' && fields.get('Values')?.[0] !== '[')
    fail(`the Values of META ${quote(id)} must be in square brackets`)
  if (key === 'PEDIGREE' && [...fields.values()].some((name) => /^$|[\s:]/.test(name)))
    fail('a name in ##PEDIGREE is empty, or has white space or a colon')
  // GRCh38 has contigs such as HLA-A*01:01.
  if ((key === 'contig' || key === 'SAMPLE') && /[<>[\]*=]/.test(id.replace(/^HLA-\w+\*/, '')))
    fail(`the ${key} ID ${quote(id)} has one of the characters < > [ ] * =`)
}

/** A path passes too. A host is a name or a full address, never a bare number. */
function isLocation(value: string): boolean {
  if (!value.includes('://')) return !/^<\s*>$/.test(value)
  return URL.canParse(value.replaceAll(/^<|>$/g, '')) && !/:\/\/([^/@]*@)?\d+([:/]|$)/.test(value)
}

export function readColumnLine(header: VcfHeader, line: string): void {
  const names = line.split('\t')
  if (COLUMNS.some((name, at) => names[at] !== name))
    fail(`the columns must be ${COLUMNS.join(', ')}, with tabs between them`)
  if (names.length === COLUMNS.length) return
  if (names[8] !== 'FORMAT') fail('the column after INFO must be FORMAT')
  header.samples = names.slice(9)
  if (header.samples.length === 0) fail('the FORMAT column must be followed by a sample')
  const seen = new Set<string>()
  for (const name of header.samples) {
    if (name.trim() === '') fail('a sample has no name')
    if (/\p{Cc}/u.test(name)) fail(`the sample name ${quote(name)} has a control character`)
    if (seen.has(name)) fail(`two samples are named ${quote(name)}`)
    seen.add(name)
  }
}

/** Reads a g_variants request, from a query string or a JSON body, into one canonical question. */
import { BASES_MAX, type VariantQuery } from '../../../custodian-api/messages/genomics.ts'
import { assemblyNamed, contigOf, trimAllele } from '../../../interop/genomes/alleles.ts'
import { VARIANT_TYPES } from '../../../interop/genomes/alleles.ts'
import {
  DISEASE,
  duoTermOf,
  RESEARCH_USES,
  type DataUse,
} from '../../../interop/genomes/data-use.ts'
import { quote } from '../../../interop/genomes/errors.ts'
import { badRequest } from '../../../gateway/core/refusal.ts'

const RANGE_MAX = 1_000_000
const PARAMETERS = `assemblyId referenceName start end referenceBases alternateBases variantType
  count`.split(/\s+/)
/** Parameters of the framework, which change nothing in a boolean or a count. */
const IGNORED = 'apiVersion requestedSchema includeResultsetResponses skip limit testMode'.split(
  ' ',
)
const GRANULARITIES = ['boolean', 'count', 'record'] as const

export interface BeaconRequest {
  readonly parameters: Readonly<Record<string, string>>
  readonly filters: readonly string[]
  readonly granularity: (typeof GRANULARITIES)[number]
}

export interface Question extends Pick<DataUse, 'purpose' | 'disease'> {
  readonly query: VariantQuery
  readonly count: 'carriers' | 'alleles'
}

type Fields = Readonly<Record<string, unknown>>

function fieldsOf(value: unknown, name: string): Fields {
  if (value === undefined) return {}
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields
  throw badRequest(`${name} must be an object`)
}

export function requestOfQuery(query: unknown): BeaconRequest {
  const { filters = [], requestedGranularity, ...rest } = fieldsOf(query, 'the query')
  const parameters = Object.entries(rest).filter(([name]) => !IGNORED.includes(name))
  const ids = String(filters).split(',').filter(Boolean)
  return requestOf(Object.fromEntries(parameters), ids, requestedGranularity)
}

export function requestOfBody(body: unknown): BeaconRequest {
  let json: unknown
  try {
    json = JSON.parse(String(body).replace(/^\ufeff/, ''))
  } catch {
    throw badRequest('the body must be JSON')
  }
  const query = fieldsOf(fieldsOf(json, 'the body')['query'], 'query')
  const { g_variant: nested, ...flat } = fieldsOf(query['requestParameters'], 'requestParameters')
  const filters = query['filters'] ?? []
  if (!Array.isArray(filters)) throw badRequest('filters must be an array')
  const ids = filters.map((each) =>
    typeof each === 'string' ? each : fieldsOf(each, 'a filter')['id'],
  )
  return requestOf(
    { ...flat, ...fieldsOf(nested, 'g_variant') },
    ids,
    query['requestedGranularity'],
  )
}

function requestOf(
  given: Fields,
  ids: readonly unknown[],
  asked: unknown = 'boolean',
): BeaconRequest {
  const granularity = GRANULARITIES.find((each) => each === asked)
  if (granularity === undefined) throw badRequest('requestedGranularity must be boolean or count')
  const textOf = (value: unknown, name: string): string => {
    const [first, ...more] = [value].flat()
    if (more.length === 0 && ['string', 'number'].includes(typeof first)) return String(first)
    throw badRequest(`${name} takes one value; bracket queries are not supported`)
  }
  const parameters = Object.entries(given).map(([name, value]) => {
    if (PARAMETERS.includes(name)) return [name, textOf(value, name)] as const
    throw badRequest(`${quote(name)} is not supported; use ${PARAMETERS.join(', ')}`)
  })
  const filters = ids.map((id) => textOf(id, 'a filter'))
  return { parameters: Object.fromEntries(parameters), filters, granularity }
}

export function questionOf({ parameters, filters }: BeaconRequest): Question {
  const query = queryOf(parameters)
  const { count = 'carriers' } = parameters
  if (count !== 'carriers' && count !== 'alleles')
    throw badRequest('count must be carriers or alleles')
  if (count === 'alleles' && query.end !== null) throw badRequest('a range can count only carriers')
  return { query, count, ...useOf(filters) }
}

function useOf(filters: readonly string[]): Pick<DataUse, 'purpose' | 'disease'> {
  const terms = filters.flatMap((id) => duoTermOf(id) ?? [])
  const diseases = filters.filter((id) => duoTermOf(id) === undefined).map((id) => id.toUpperCase())
  const purpose = RESEARCH_USES.find((each) => each === terms[0])
  if (purpose === undefined || terms.length > 1)
    throw badRequest(
      'state your use as one filter: DUO:0000042 (general research), DUO:0000006 (health ' +
        'research), DUO:0000007 (one disease) or DUO:0000011 (ancestry). Other DUO terms come ' +
        "from your client's registration",
    )
  if (diseases.length !== (purpose === 'DS' ? 1 : 0) || !diseases.every((id) => DISEASE.test(id)))
    throw badRequest(
      'DUO:0000007 needs one disease, such as MONDO:0005148; no other filter is supported',
    )
  return { purpose, disease: diseases[0] ?? '' }
}

function queryOf(parameters: BeaconRequest['parameters']): VariantQuery {
  const { assemblyId, referenceName = '', variantType } = parameters
  if (!/^[!-~]{1,100}$/.test(referenceName))
    throw badRequest('referenceName must name a chromosome, such as 17 or chr17')
  // The version of an accession implies the assembly, and this server has no table of versions.
  if (assemblyId === undefined && /NC_/i.test(referenceName))
    throw badRequest('a RefSeq accession needs assemblyId')
  const assembly = assemblyNamed(assemblyId ?? 'GRCh38')
  if (assembly === undefined) throw badRequest('assemblyId must be GRCh38 or GRCh37')
  const place = { assembly, contig: contigOf(referenceName) }
  const start = positionOf(parameters, 'start')
  const ref = basesOf(parameters, 'referenceBases')
  const alt = basesOf(parameters, 'alternateBases')
  const type = variantType?.toUpperCase() ?? null
  if (type !== null && !VARIANT_TYPES.includes(type))
    throw badRequest(`variantType must be one of ${VARIANT_TYPES.join(', ')}`)
  const isPair = ref !== null && ref !== 'N' && alt !== null
  const trimmed = isPair ? trimAllele(start, ref, alt) : undefined
  if (parameters['end'] !== undefined) {
    const end = positionOf(parameters, 'end')
    if (end <= start || end - start > RANGE_MAX)
      throw badRequest(`end must be 1 to ${RANGE_MAX} bases after start`)
    const bases = { ref: trimmed?.ref ?? (ref === 'N' ? null : ref), alt: trimmed?.alt ?? alt }
    return { ...place, start, end, ...bases, type }
  }
  if (trimmed !== undefined)
    return { ...place, start: trimmed.start, end: null, ref: trimmed.ref, alt: trimmed.alt, type }
  if (alt?.length === 1) return { ...place, start, end: null, ref: null, alt, type: type ?? 'SNP' }
  throw badRequest('give referenceBases and alternateBases, or end for a range')
}

function positionOf(parameters: BeaconRequest['parameters'], name: string): number {
  const text = parameters[name] ?? ''
  if (/^\d{1,10}$/.test(text) && Number(text) < 2 ** 31) return Number(text)
  throw badRequest(`${name} must be one whole number; positions count from 0`)
}

function basesOf(parameters: BeaconRequest['parameters'], name: string): string | null {
  const text = parameters[name]?.toUpperCase().replace(/^-$/, '')
  if (text === undefined) return null
  const isUnknown = text === 'N' && name === 'referenceBases'
  if (isUnknown || (/^[ACGT]*$/.test(text) && text.length <= BASES_MAX)) return text
  throw badRequest(`${name} may have up to ${BASES_MAX} of the bases A, C, G and T`)
}

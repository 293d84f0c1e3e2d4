/** Decides where a search must look, reads there, and keeps the resources that match. */
import { crc32 } from 'node:zlib'
import { asObject } from '../../../interop/fhir/json.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest } from '../../core/refusal.ts'
import { baseUrlOf } from '../http.ts'
import { Aliases } from '../aliases.ts'
import { isFhirId } from '../ids.ts'
import { locate } from '../locate.ts'
import { AUDIT_ROLE, auditEventsOf } from '../read/audit-events.ts'
import type { Chart } from '../read/chart.ts'
import { consentsNamed, consentsOf } from '../read/consents.ts'
import type { Row } from '../read/listing.ts'
import { CHARTS_AT_ONCE, DIRECTORY_TYPES, type Reading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { allAccountsOf } from '../readable.ts'
import { decides, outlineOf, type Comparable } from './described.ts'
import { patientsWith, recordsWith } from './indexes.ts'
import { dateTest, matchesToken, tokensOf, unescaped, type Token } from './matching.ts'
import type { TypeParameters } from './parameters.ts'
import { SEARCH_LIMITS, tokensIn, type Filter, type Query } from './query.ts'

export interface FindOptions {
  /** Looks a patient's identifier up at this institution only. */
  readonly isLocal?: boolean
}

function limited<T>(places: readonly T[]): readonly T[] {
  if (places.length > SEARCH_LIMITS.placesMax)
    throw badRequest(`a search names at most ${SEARCH_LIMITS.placesMax} patients or ids`)
  return places
}

/** `Type/id`, or a bare id, of a value that may be a URL of this server. */
function relative({ context }: Reading, value: string): string {
  const base = `${baseUrlOf(context)}/`
  return value.startsWith(base) ? value.slice(base.length) : value
}

/** The accounts in hex, merged ones included. Undefined if the search names no patient. */
async function accountsOf(
  reading: Reading,
  { type, patients, patientIdentifiers }: Query,
  isLocal: boolean,
): Promise<string[] | undefined> {
  limited([...patients, ...patientIdentifiers].flat())
  if (patientIdentifiers.length > 0) requireScope(reading.caller, 'Patient', 's')
  const accountOf = async (value: string): Promise<string> => {
    const id = relative(reading, value).replace(/^Patient\//, '')
    if (!isFhirId(id)) throw badRequest('patient and subject must be ID or Patient/ID')
    return (await locate(reading, 'Patient', id)).id
  }
  const named = await Promise.all([
    ...patients.map((values) => Promise.all(values.map(accountOf))),
    ...patientIdentifiers.map(async (tokens) =>
      (await patientsWith(reading, tokens, isLocal)).map(({ id }) => id),
    ),
  ])
  // A privacy officer may open no chart, and each trail gets a decision of its own.
  const isAudit = type === 'AuditEvent' && reading.caller.grant.profile.role === AUDIT_ROLE
  const withMerged = async (account: string): Promise<string[]> =>
    isAudit
      ? allAccountsOf(reading.context, account)
      : (await reading.chartsOf(fromHex(account))).map(({ hex }) => hex)
  const lists = await Promise.all(
    named.map(async (list) => (await Promise.all(list.map(withMerged))).flat()),
  )
  return lists[0] && [...new Set(lists[0])].filter((id) => lists.every((list) => list.includes(id)))
}

/** Where the matches of a search are. */
export interface Places {
  readonly charts?: readonly Chart[]
  /** Candidates that are open already. */
  readonly served?: readonly Served[]
  /** For the encrypted index. */
  readonly codes?: readonly Token[]
}

async function ofAccounts(reading: Reading, type: string, accounts: string[]): Promise<Places> {
  const subjects = accounts.map(fromHex)
  const lists: Served[][] = []
  await forEachBounded(subjects, CHARTS_AT_ONCE, async (subject) => {
    if (type === 'AuditEvent') lists.push(await auditEventsOf(reading, subject))
    if (type === 'Consent') lists.push(await consentsOf(reading, subject))
  })
  // An imported Consent is a record like any other, and decides nothing.
  const charts = type === 'AuditEvent' ? [] : subjects.map((subject) => reading.chart(subject))
  return { charts, served: lists.flat() }
}

export async function placesOf(
  reading: Reading,
  query: Query,
  known: TypeParameters,
  isLocal: boolean,
): Promise<Places> {
  const { type, filters } = query
  const valuesOf = (name: string): readonly string[] | undefined =>
    filters.find(({ parameter }) => parameter.name === name)?.values
  const [ids, identifiers, codes] = ['_id', 'identifier', 'code'].map(valuesOf)
  const accounts = await accountsOf(reading, query, isLocal)
  if (accounts !== undefined) return ofAccounts(reading, type, accounts)
  if (type === 'AuditEvent') throw badRequest('a search for AuditEvent must name the patient')
  if (ids !== undefined) {
    const names = limited(ids)
      .filter(isFhirId)
      .map((id) => `${type}/${id}`)
    const consents = type === 'Consent' ? await consentsNamed(reading, ids) : []
    return { served: [...consents, ...(await reading.named(names))] }
  }
  if (type === 'Patient') {
    if (identifiers === undefined) throw badRequest('a search for Patient needs _id or identifier')
    const tokens = tokensIn('identifier', limited(identifiers))
    return { served: await patientsWith(reading, tokens, isLocal) }
  }
  if (DIRECTORY_TYPES.includes(type))
    return { charts: [reading.chart(reading.context.institution.client.signer().id)] }
  if (codes !== undefined) return { codes: tokensIn('code', codes) }
  const ways = `patient, subject, patient.identifier${known.filters.has('code') ? ', code' : ''}`
  throw badRequest(`a search for ${type} must name one of: ${ways}, _id`)
}

async function testOf(
  reading: Reading,
  type: string,
  { parameter, values }: Filter,
  { valuesOf }: TypeParameters,
): Promise<(served: Comparable) => boolean> {
  const aliases = reading.context.service(Aliases)
  if (parameter.name === '_id') {
    const ids = new Set(
      await Promise.all(values.map((id) => aliases.resolve(reading.caller, type, id))),
    )
    return ({ id }) => ids.has(id)
  }
  if (parameter.type === 'reference') {
    const written = values.flatMap((value) => {
      const name = relative(reading, unescaped(value))
      return isFhirId(name) ? parameter.targets.map((target) => `${target}/${name}`) : name
    })
    const names = new Set<unknown>(written)
    for (const [target, id = ''] of written.map((name) => name.split('/')))
      names.add(`${target}/${await aliases.resolve(reading.caller, target!, id)}`)
    return (served) =>
      valuesOf(parameter, served.json).some(
        (value) =>
          names.has(reading.linksOf(served).get(value as object)) ||
          names.has(asObject(value)?.['reference']),
      )
  }
  const tests =
    parameter.type === 'date'
      ? values.map((value) => dateTest(value)!)
      : tokensIn(parameter.name, values).map(
          (token) => (value: unknown) => matchesToken(token, value),
        )
  return ({ json }) => valuesOf(parameter, json).some((value) => tests.some((test) => test(value)))
}

/** Gives the outline of a row that matches, null if it does not, and undefined if only its body tells. */
export async function rowTest(
  reading: Reading,
  { type, filters }: Query,
  known: TypeParameters,
): Promise<(row: Row) => Comparable | null | undefined> {
  const tests = await Promise.all(filters.map((each) => testOf(reading, type, each, known)))
  return (row) => {
    const outline = outlineOf(row)
    if (outline === undefined) return undefined
    const verdicts = filters.map(({ parameter }, at) =>
      parameter.name === '_id' || decides(outline, parameter, known)
        ? tests[at]!(outline)
        : undefined,
    )
    if (verdicts.includes(false)) return null
    return verdicts.includes(undefined) ? undefined : outline
  }
}

/**
 * Each conditional write asks for another identifier, which no descriptor states. So the visit keeps
 * checksums of the identifiers in each body, and a body is parsed again only if one of them fits.
 */
async function* openCandidates(
  chart: Chart,
  { type, filters }: Query,
  { valuesOf }: TypeParameters,
  mayMatch: (row: Row) => boolean,
): AsyncGenerator<Served[]> {
  const listing = await chart.listing()
  const rows = listing.ofTypes([type])
  const filter = filters.find(({ parameter }) => parameter.name === 'identifier')
  const tokens = tokensIn('identifier', filter?.values ?? [])
  if (filter === undefined || tokens.some(({ code }) => code === undefined))
    return yield* chart.open(rows.filter(mayMatch))
  const checksum = ({ code }: Token): number => crc32(code!)
  const wanted = new Set(tokens.map(checksum))
  const memo = await chart.memo<number[]>('identifiers')
  const fits = (row: Row): boolean => memo.get(row)?.some((each) => wanted.has(each)) ?? true
  for await (const batch of chart.open(rows.filter(fits).filter(mayMatch))) {
    for (const served of batch) {
      const row = listing.byId.get(toHex(served.record))!
      if (served.type === type && served.version === row.version)
        memo.set(row, valuesOf(filter.parameter, served.json).flatMap(tokensOf).map(checksum))
    }
    yield batch
  }
}

/** In no order, and linked only if a reference had to be compared. */
export async function findMatches(
  reading: Reading,
  query: Query,
  known: TypeParameters,
  { isLocal = false }: FindOptions = {},
): Promise<readonly Served[]> {
  const { charts = [], served = [], codes } = await placesOf(reading, query, known, isLocal)
  const candidates = codes ? await recordsWith(reading, query.type, codes) : served
  const lists = [await keepMatches(reading, candidates, query, known)]
  const test = await rowTest(reading, query, known)
  await forEachBounded(charts, CHARTS_AT_ONCE, async (chart) => {
    for await (const batch of openCandidates(chart, query, known, (row) => test(row) !== null))
      lists.push(await keepMatches(reading, batch, query, known))
  })
  return lists.flat()
}

/** Applies every parameter but those that name the patient. */
export async function keepMatches(
  reading: Reading,
  candidates: readonly Served[],
  query: Query,
  known: TypeParameters,
): Promise<readonly Served[]> {
  let found = candidates.filter(({ type }) => type === query.type)
  const isReference = ({ parameter }: Filter): number => Number(parameter.type === 'reference')
  for (const filter of query.filters.toSorted((a, b) => isReference(a) - isReference(b))) {
    if (isReference(filter)) await reading.link(found)
    found = found.filter(await testOf(reading, query.type, filter, known))
  }
  return found
}

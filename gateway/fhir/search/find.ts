/** Decides where a search must look, reads there, and keeps the resources that match. */
import { asObject } from '../../../interop/fhir/json.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest } from '../../core/refusal.ts'
import { baseUrlOf } from '../http.ts'
import { Aliases } from '../aliases.ts'
import { isFhirId } from '../ids.ts'
import { locate } from '../locate.ts'
import { auditEventsOf } from '../read/audit-events.ts'
import { consentsNamed, consentsOf } from '../read/consents.ts'
import { CHARTS_AT_ONCE, DIRECTORY_TYPES, type Reading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { patientsWith, recordsWith } from './indexes.ts'
import { dateTest, matchesToken, unescaped } from './matching.ts'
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

/** The accounts in hex. Undefined if the search names no patient. */
async function accountsOf(
  reading: Reading,
  { patients, patientIdentifiers }: Query,
  isLocal: boolean,
): Promise<string[] | undefined> {
  limited([...patients, ...patientIdentifiers].flat())
  if (patientIdentifiers.length > 0) requireScope(reading.caller, 'Patient', 's')
  const accountOf = async (value: string): Promise<string> => {
    const id = relative(reading, value).replace(/^Patient\//, '')
    if (!isFhirId(id)) throw badRequest('patient and subject must be ID or Patient/ID')
    return (await locate(reading, 'Patient', id)).id
  }
  const lists = await Promise.all([
    ...patients.map((values) => Promise.all(values.map(accountOf))),
    ...patientIdentifiers.map(async (tokens) =>
      (await patientsWith(reading, tokens, isLocal)).map(({ id }) => id),
    ),
  ])
  return lists[0] && [...new Set(lists[0])].filter((id) => lists.every((list) => list.includes(id)))
}

async function ofChart(reading: Reading, type: string, subject: Uint8Array): Promise<Served[]> {
  if (type === 'AuditEvent') return auditEventsOf(reading, subject)
  // An imported Consent is a record like any other, and decides nothing.
  const consents = type === 'Consent' ? await consentsOf(reading, subject) : []
  return [...consents, ...(await reading.chart(subject).ofTypes([type]))]
}

async function candidatesOf(
  reading: Reading,
  query: Query,
  known: TypeParameters,
  isLocal: boolean,
): Promise<readonly Served[]> {
  const { type, filters } = query
  const valuesOf = (name: string): readonly string[] | undefined =>
    filters.find(({ parameter }) => parameter.name === name)?.values
  const [ids, identifiers, codes] = ['_id', 'identifier', 'code'].map(valuesOf)
  const accounts = await accountsOf(reading, query, isLocal)
  if (accounts !== undefined) {
    const lists: Served[][] = []
    await forEachBounded(accounts, CHARTS_AT_ONCE, async (account) => {
      lists.push(await ofChart(reading, type, fromHex(account)))
    })
    return lists.flat()
  }
  if (type === 'AuditEvent') throw badRequest('a search for AuditEvent must name the patient')
  if (ids !== undefined) {
    const names = limited(ids)
      .filter(isFhirId)
      .map((id) => `${type}/${id}`)
    const consents = type === 'Consent' ? await consentsNamed(reading, ids) : []
    return [...consents, ...(await reading.named(names))]
  }
  if (type === 'Patient') {
    if (identifiers === undefined) throw badRequest('a search for Patient needs _id or identifier')
    return patientsWith(reading, tokensIn('identifier', limited(identifiers)), isLocal)
  }
  if (DIRECTORY_TYPES.includes(type)) {
    const all = await reading.chart(reading.context.institution.client.signer().id).all()
    return all.filter((each) => each.type === type)
  }
  if (codes !== undefined) return recordsWith(reading, type, tokensIn('code', codes))
  const ways = `patient, subject, patient.identifier${known.filters.has('code') ? ', code' : ''}`
  throw badRequest(`a search for ${type} must name one of: ${ways}, _id`)
}

async function testOf(
  reading: Reading,
  type: string,
  { parameter, values }: Filter,
  { valuesOf }: TypeParameters,
): Promise<(served: Served) => boolean> {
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

/** In no order, and linked only if a reference had to be compared. */
export async function findMatches(
  reading: Reading,
  query: Query,
  known: TypeParameters,
  { isLocal = false }: FindOptions = {},
): Promise<readonly Served[]> {
  return keepMatches(reading, await candidatesOf(reading, query, known, isLocal), query, known)
}

/** Applies every parameter but those that name the patient. */
export async function keepMatches(
  reading: Reading,
  candidates: readonly Served[],
  query: Query,
  known: TypeParameters,
): Promise<readonly Served[]> {
  let found = candidates
  const isReference = ({ parameter }: Filter): number => Number(parameter.type === 'reference')
  for (const filter of query.filters.toSorted((a, b) => isReference(a) - isReference(b))) {
    if (isReference(filter)) await reading.link(found)
    found = found.filter(await testOf(reading, query.type, filter, known))
  }
  return found
}

/** `Patient/$match` (IHE ITI-119): finds Patients by identifier, name and birth date, and grades them. */
import { wordsOf } from '../../../clinical/names.ts'
import type { NameQuery } from '../../../custodian-api/messages/name-query.ts'
import { asList, asObject } from '../../../interop/fhir/json.ts'
import { personOf, type Person } from '../../../interop/fhir/person.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import { gradeOf, scoreMatch, SCORES } from '../patients/grade.ts'
import { namesakes, PATIENTS_OPENED } from '../patients/namesakes.ts'
import { toDaySpan, toNameTerm } from '../patients/search.ts'
import { requirePatientFound } from '../read/outage-answers.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { entryOf, PageRequest } from './bundle.ts'
import { findPatientsByIdentifier } from './indexes.ts'
import { asksOwnHospital, refuseOtherParameters, parseCount, SEARCH_LIMITS } from './query.ts'

const GRADE = 'http://hl7.org/fhir/StructureDefinition/match-grade'
const IDENTIFIERS_MAX = 16
const NAMES_MAX = 4

/**
 * Builds the queries to try in order: first the birth date with either name, since one may be
 * misspelled or new, and then the name alone.
 */
function queriesFor({ names, birthDates }: Person): NameQuery[] {
  const born = birthDates.flatMap((date) => toDaySpan(date) ?? [])
  const fullNames = names
    .map(({ text, given, family }) =>
      toNameTerm(family ? `${wordsOf(given)[0] ?? ''} ${family}` : text),
    )
    .filter(({ words }) => words.length > 0)
    .slice(0, NAMES_MAX)
  if (fullNames.length === 0) return born.map((span) => ({ names: [], born: [[span]] }))
  const singleWords = fullNames.flatMap(({ words }) => words.map((word) => toNameTerm(word)))
  return [
    // An exact day is narrow enough for any one word of the name. A longer span needs all of it.
    ...born.map((span) => ({
      names: [span.from === span.to ? singleWords : fullNames],
      born: [[span]],
    })),
    { names: [fullNames], born: [] },
  ]
}

/** The matches of the first query that has any. */
async function findByDemographics(
  reading: RequestReading,
  queries: NameQuery[],
  limit: number,
): Promise<Served[]> {
  for (const query of queries) {
    const openNext = await namesakes(reading, query)
    const found = await openNext(limit)
    if (found.length === limit)
      reading.warn('too-costly', `only ${limit} patients were compared; give more details`)
    if (found.length > 0) return found
  }
  return []
}

/** Answers `$match`. `body` is a Parameters, or the Patient itself. */
export async function matchPatient(
  reading: RequestReading,
  params: URLSearchParams,
  body: FhirJson | undefined,
): Promise<FhirJson> {
  requireScope(reading.caller, 'Patient', 's')
  refuseOtherParameters(params, ['onlyCertainMatches', 'count', 'hospitals'])
  const parameters = asList(body?.['parameter']).map(asObject)
  const resourceParameter = parameters.find((each) => each?.['name'] === 'resource')
  const patient = asObject(resourceParameter?.['resource']) ?? body
  if (patient?.['resourceType'] !== 'Patient')
    throw badRequest('the parameter resource must be a Patient')
  const wanted = personOf(patient)
  const queries = queriesFor(wanted)
  const tokens = wanted.identifiers.map(({ system, value }) => ({
    system: system || undefined,
    code: value,
  }))
  if (tokens.length + queries.length === 0 || tokens.length > IDENTIFIERS_MAX)
    throw badRequest(
      `the Patient needs a name, a birth date, or 1 to ${IDENTIFIERS_MAX} identifiers`,
    )
  const count = parseCount(params.get('count') ?? '100', SEARCH_LIMITS.countMax)
  // The usual number of patients is compared, or more if `count` asks for more.
  const wantedLimit = params.has('count')
    ? Math.max(count, PATIENTS_OPENED.usual)
    : PATIENTS_OPENED.usual
  const limit = Math.min(wantedLimit, PATIENTS_OPENED.max)

  const found = await findPatientsByIdentifier(reading, tokens, asksOwnHospital(params))
  // A number that the other details contradict may be mistyped. So if the identifiers find nobody,
  // or only doubtful matches, search by name and birth date too.
  if (found.every(({ json }) => gradeOf(scoreMatch(patient, json)) === 'possible')) {
    const named = await findByDemographics(reading, queries, limit)
    found.push(...named.filter(({ id }) => found.every((each) => each.id !== id)))
  }
  requirePatientFound(reading, found.length)
  const candidates = found.map((served) => ({ served, score: scoreMatch(patient, served.json) }))
  // Without an identifier, a match is certain only if no other patient fits as well. One who was
  // not compared or did not open might, so the score is then lowered.
  const withContact = candidates.filter(({ score }) => score === SCORES.withContact)
  const mayHaveRival = withContact.length > 1 || found.length >= limit || reading.hasGaps
  const scored = candidates.map((each) =>
    mayHaveRival && each.score === SCORES.withContact
      ? { ...each, score: SCORES.nameAndBirthDate }
      : each,
  )
  const onlyCertain = params.get('onlyCertainMatches') === 'true'
  const best = scored
    .filter(({ score }) => !onlyCertain || gradeOf(score) === 'certain')
    .sort((a, b) => b.score - a.score)
    .slice(0, count)
  // `link` rewrites ids and references in place, to those that this caller knows.
  await reading.link(best.map(({ served }) => served))
  const entries = best.map(({ served, score }) =>
    entryOf(reading, served, {
      extension: [{ url: GRADE, valueCode: gradeOf(score) }],
      mode: 'match',
      score,
    }),
  )
  const request = new PageRequest(reading, 'Patient/$match', params)
  return request.bundle('searchset', entries, entries.length)
}

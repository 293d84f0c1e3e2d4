/** `Patient/$match`: finds the Patients that share an identifier with a given one, and grades them. */
import { asList, asObject } from '../../../interop/fhir/json.ts'
import { comparePersons, contradictions, personOf } from '../../../interop/fhir/person.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import type { Reading } from '../read/reading.ts'
import { entryOf, PageRequest } from './bundle.ts'
import { patientsWith } from './indexes.ts'
import { allowOnly, parseCount, SEARCH_LIMITS } from './query.ts'

const GRADE = 'http://hl7.org/fhir/StructureDefinition/match-grade'
const IDENTIFIERS_MAX = 16

export async function matchPatient(
  reading: Reading,
  params: URLSearchParams,
  body: FhirJson | undefined,
): Promise<FhirJson> {
  requireScope(reading.caller, 'Patient', 's')
  allowOnly(params, ['onlyCertainMatches', 'count'])
  const parameters = asList(body?.['parameter']).map(asObject)
  const patient = asObject(parameters.find((each) => each?.['name'] === 'resource')?.['resource'])
  if (patient?.['resourceType'] !== 'Patient')
    throw badRequest('the parameter resource must be a Patient')
  const wanted = personOf(patient)
  const tokens = wanted.identifiers.map(({ system, value }) => ({
    system: system || undefined,
    code: value,
  }))
  if (tokens.length === 0 || tokens.length > IDENTIFIERS_MAX)
    throw badRequest(
      `the Patient needs 1 to ${IDENTIFIERS_MAX} identifiers; a name alone finds nobody`,
    )
  const count = parseCount(params.get('count') ?? '100', SEARCH_LIMITS.countMax)

  const found = await patientsWith(reading, tokens, false)
  const graded = found
    .map((served) => {
      const differences = contradictions(comparePersons(wanted, personOf(served.json))).length
      // A value without a system may be another institution's number.
      const isScoped = personOf(served.json).identifiers.some((own) =>
        tokens.some(({ system, code }) => system === own.system && code === own.value),
      )
      const [grade, score] =
        differences > 0 ? ['possible', 0.5] : isScoped ? ['certain', 1] : ['probable', 0.8]
      return { served, grade, score }
    })
    .filter(({ grade }) => grade === 'certain' || params.get('onlyCertainMatches') !== 'true')
    .sort((a, b) => b.score - a.score)
    .slice(0, count)
  await reading.link(graded.map(({ served }) => served))
  const entries = graded.map(({ served, grade, score }) =>
    entryOf(reading, served, {
      extension: [{ url: GRADE, valueCode: grade }],
      mode: 'match',
      score,
    }),
  )
  const request = new PageRequest(reading, 'Patient/$match', params)
  return request.bundle('searchset', entries, entries.length)
}

/** US Core's `DocumentReference/$docref`. It finds stored documents, and generates none. */
import { valuesAt } from '../../../interop/fhir/json.ts'
import { badRequest } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import type { RequestReading } from '../read/reading.ts'
import { PageRequest } from '../search/bundle.ts'
import { dateTest } from '../search/matching.ts'
import { parametersOf } from '../search/parameters.ts'
import { refuseOtherParameters, oneOf, parseQuery } from '../search/query.ts'
import { factsOf, groupedSearchset, newestByCode } from './newest.ts'

const TYPE = 'DocumentReference'
const CCD = 'http://loinc.org|34133-9'
/** The parameters that are passed on unchanged to the search for DocumentReference. */
const AS_IN_A_SEARCH = ['patient', '_count', '_elements', '_summary']

/** Makes a test for each value of a date parameter. `eb` is "ends before", and `sa` "starts after". */
function parseDateTests(
  params: URLSearchParams,
  name: string,
  prefix: 'eb' | 'sa',
): ((time: unknown) => boolean)[] {
  return params.getAll(name).map((date) => {
    const test = dateTest(prefix + date)
    if (test === undefined) throw badRequest(`${name} must be a date such as 2024-03-09T08:00:00Z`)
    return test
  })
}

/**
 * Finds all documents of a date range. Without a range it finds the newest of each type, and without
 * a type it prefers the newest CCD.
 */
export async function docref(reading: RequestReading, params: URLSearchParams): Promise<FhirJson> {
  const request = new PageRequest(reading, `${TYPE}/$docref`, params)
  const asked = request.params
  refuseOtherParameters(asked, [...AS_IN_A_SEARCH, 'start', 'end', 'type', 'on-demand', 'profile'])
  const outOfRangeTests = [
    ...parseDateTests(asked, 'start', 'eb'),
    ...parseDateTests(asked, 'end', 'sa'),
  ]
  const isDated = outOfRangeTests.length > 0
  const onDemand = oneOf('on-demand', asked.get('on-demand') ?? 'false', ['true', 'false'])
  if (onDemand === 'true' || asked.has('profile'))
    reading.warn(
      'not-supported',
      'this server neither generates documents nor selects them by profile',
    )
  const search = new URLSearchParams([...asked].filter(([name]) => AS_IN_A_SEARCH.includes(name)))
  search.set('status', isDated ? 'current,superseded' : 'current')
  if (asked.has('type')) search.set('type', asked.getAll('type').join())

  return groupedSearchset(reading, request, parseQuery(TYPE, search, await parametersOf(TYPE)), {
    // Gives a document's type codes and the time by which it is ranked, or null to leave it out.
    facts(json) {
      const [care] = valuesAt(json, 'context.period')
      const written = ['date', 'content.attachment.creation']
        .map((path) => valuesAt(json, path)[0])
        .find(Boolean)
      const time = care ?? written
      // If a range is given, a document without any time counts as outside it.
      const isOutside = outOfRangeTests.some((test) => time === undefined || test(time))
      if (isOutside || onDemand === 'true' || json['docStatus'] === 'entered-in-error') return null
      // Rank by when it was written, or else by the end of its care. Every summary of a life covers
      // the care since birth, so the start of its period cannot tell the newest.
      return factsOf(json['type'], written ?? valuesAt(care, 'end')[0] ?? care)
    },
    // Picks the documents to return: with a range all, in one group, and otherwise the newest of
    // each type.
    groups(items) {
      if (isDated) return [{ name: '', items }]
      const summaries = asked.has('type') ? [] : items.filter(({ codes }) => codes.includes(CCD))
      return newestByCode(summaries.length > 0 ? summaries : items, 1)
    },
  })
}

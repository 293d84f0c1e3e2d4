/** `Observation/$lastn`: the newest permitted Observations of each code. */
import { badRequest } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import type { RequestReading } from '../read/reading.ts'
import { PageRequest } from '../search/bundle.ts'
import { parametersOf } from '../search/parameters.ts'
import { parseQuery } from '../search/query.ts'
import { factsOf, groupedSearchset, newestByCode } from './newest.ts'

export async function lastn(
  reading: RequestReading,
  params: URLSearchParams,
  isLenient: boolean,
): Promise<FhirJson> {
  const request = new PageRequest(reading, 'Observation/$lastn', params)
  const max = request.params.has('max') ? request.params.getAll('max').join() : '1'
  if (!/^[1-9]\d{0,9}$/.test(max)) throw badRequest('max must be one positive whole number')
  const known = await parametersOf('Observation')
  const search = new URLSearchParams([...request.params].filter(([name]) => name !== 'max'))
  const query = parseQuery('Observation', search, known, isLenient)
  for (const [name, value] of query.ignored) request.ignore(name, value)
  if (query.offset > 0 || search.getAll('_sort').some((each) => each !== '-date'))
    throw badRequest('$lastn orders each code by -date, and takes no other _sort and no _offset')
  const date = known.filters.get('date')!
  return groupedSearchset(reading, request, query, {
    facts: (json) => factsOf(json['code'], known.valuesOf(date, json)[0] ?? json['issued']),
    reads: ['code', 'date'],
    groups: (items) => newestByCode(items, Number(max)),
  })
}

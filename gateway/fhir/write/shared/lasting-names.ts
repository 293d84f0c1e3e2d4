/** Recognizes a write that is sent again, by the names that its record keeps in a chart. */
import type { ChartRecord } from '../../../../institution/charts/stored-chart.ts'
import { UUID_URN } from '../../../../interop/fhir/import/names.ts'
import { identifierNames } from './bundle-references.ts'
import type { OpenChart } from './chart.ts'
import { uuidOf, type Write } from './write.ts'

/** The names under which a write is recognized when it is sent again. */
export function deduplicationNames(write: Write, { isInstitutionChart }: OpenChart): string[] {
  const ids = [write.id, uuidOf(write)].flatMap((id) => (id ? `${write.type}/${id}` : []))
  return isInstitutionChart
    ? [...identifierNames(write), ...ids]
    : [...ids, ...(write.businessNames ?? [])]
}

/** Finds a record by one of its `deduplicationNames`. */
export function findNamed(chart: OpenChart, name: string): ChartRecord | undefined {
  const found = chart.named(name)
  if (found !== undefined) return found
  // Other ids than UUIDs may mean something else in the files that `record put` stored.
  const isUnambiguous = name.includes('?') || UUID_URN.test(name.replace(/^\w+\//, 'urn:uuid:'))
  return isUnambiguous ? chart.tagged(name) : undefined
}

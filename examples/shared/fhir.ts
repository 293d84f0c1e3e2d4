/** Small helpers for the demos' made-up charts. */
import assert from 'node:assert/strict'
import { parseResource } from '../../client/charts/bundle.ts'
import type { ChartContents } from '../../client/index.ts'

export const SNOMED = 'http://snomed.info/sct'

export const concept = (system: string, code: string, display = code): object => ({
  coding: [{ system, code, display }],
})

/** The sorted ids of the resources. Throws if one could not be read. */
export function idsOf({
  resources,
  missing,
}: Pick<ChartContents, 'resources' | 'missing'>): string[] {
  assert.deepEqual(missing, [])
  return resources.map(({ bytes }) => String(parseResource(bytes!)!.json['id'])).sort()
}

/** Reads one fact from the records that the institution itself stored for a patient. */
import { followChartLog } from '../../../client/charts/log-cache.ts'
import { loadUnits } from '../../../clinical/units/load.ts'
import type { JsonObject } from '../../../interop/fhir/json.ts'
import { flagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { readEntries, type ReadParts } from '../../../institution/charts/read-entries.ts'
import { resourceIn } from '../../../custodian/search/item-terms.ts'
import { currentEntries } from '../../../custodian/search/read-items.ts'
import { findFact, RESOURCE_TYPES } from './find-fact.ts'
import type { FactAnswer, TestFactAnswer } from '../../../custodian-api/messages/record-proofs.ts'
import type { OtherCodes, Topic } from '../../../privacy/record-proofs/statement.ts'

interface FactRequest {
  readonly subject: Uint8Array
  readonly topic: Topic
  readonly day: number
}

const CHART_TIMEOUT_MS = 60_000

type Parts = Omit<ReadParts, 'signal'>
type TestRequest = FactRequest & { readonly topic: { readonly value: Required<OtherCodes> } }

/** A test with several codes gets its least and greatest value, and any other topic one value. */
export function readFact(parts: Parts, request: TestRequest): Promise<TestFactAnswer>
export function readFact(parts: Parts, request: FactRequest): Promise<FactAnswer>
export async function readFact(
  parts: Parts,
  { subject, topic, day }: FactRequest,
): Promise<FactAnswer | TestFactAnswer> {
  const signal = AbortSignal.timeout(CHART_TIMEOUT_MS)
  const { chart } = await followChartLog(parts.client, subject, { signal })
  // The hospital does not vouch for what a patient's own device measured.
  const entries = currentEntries(chart).filter(
    (entry) => !['device', 'genomic'].includes(decodeFlags(flagsOf(entry)).class),
  )
  const type = RESOURCE_TYPES[topic.kind]
  const resources: JsonObject[] = []
  let read = 0
  for await (const { descriptor, bytes } of readEntries({ ...parts, signal }, entries)) {
    read++
    const json = descriptor.resourceType === type ? resourceIn(bytes, type) : undefined
    if (json !== undefined) resources.push(json)
  }
  // A record that cannot be read may be the newest result.
  if (read < entries.length) return { kind: 'refused', value: 'unreadable' }
  const convert = topic.kind === 'result' ? await loadUnits() : undefined
  return findFact(resources, topic, day, convert)
}

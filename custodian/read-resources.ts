/** Opens stored FHIR resources for the importer, which applies the update rules to them. */
import { followChartLog } from '../client/charts/log-cache.ts'
import { flagsOf, historyOf } from '../primitives/calls/chart-log.ts'
import { isInternal } from '../primitives/calls/pack-labels.ts'
import { array, bytes, fixedBytes, struct, u32, variant, type Infer } from '../primitives/codec.ts'
import { readEntries, type ReadParts } from './read-entries.ts'

export const RESOURCES_PER_REQUEST = 512
const ANSWER_BYTES = 64 * 1024 * 1024

const content = bytes({ max: ANSWER_BYTES })
const page = { max: RESOURCES_PER_REQUEST }
export const resourcesRequest = struct({
  subject: fixedBytes(32),
  versions: array(struct({ record: fixedBytes(32), version: u32 }), page),
})
export const resourcesAnswer = array(
  variant({
    resource: struct({ content, fullUrl: content }),
    /** It is closed or no resource, or its key is lost. */
    none: struct({}),
    /** Its blob could not be read, or the answer is full. */
    later: struct({}),
  }),
  page,
)
export type ResourcesRequest = Infer<typeof resourcesRequest>
export type ResourcesAnswer = Infer<typeof resourcesAnswer>

/** One item for each version asked for, in order. */
export async function readResources(
  parts: Omit<ReadParts, 'signal'>,
  { subject, versions }: ResourcesRequest,
): Promise<ResourcesAnswer> {
  const signal = AbortSignal.timeout(60_000)
  const { chart } = await followChartLog(parts.client, subject, { signal })
  const entries = versions.map(({ record, version }) => {
    const entry = historyOf(chart, record).findLast((each) => each.version === version)
    return entry?.state === 'live' && !isInternal(flagsOf(entry)) ? entry : undefined
  })
  const none = { kind: 'none', value: {} } as const
  const found = new Map<unknown, ResourcesAnswer[number]>([[undefined, none]])
  const live = entries.filter((entry) => entry !== undefined)
  let room = ANSWER_BYTES
  for await (const { entry, descriptor, bytes: value } of readEntries({ ...parts, signal }, live)) {
    const isResource = value?.[0] === 0x7b && Buffer.from(value).includes('"resourceType"')
    const fullUrl = Buffer.from(descriptor.fullUrl ?? '')
    found.set(entry, isResource ? { kind: 'resource', value: { content: value, fullUrl } } : none)
    if (isResource && (room -= value.length) < 0) break
  }
  for (const entry of live.filter((each) => !found.has(each))) {
    const held = await parts.packs.getIntact(entry.pack.pack)
    if (!held?.entries.some(({ slot }) => slot === entry.slot)) found.set(entry, none)
  }
  return entries.map((entry) => found.get(entry) ?? { kind: 'later', value: {} })
}

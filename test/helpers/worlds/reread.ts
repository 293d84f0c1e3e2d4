// Rereads a chart in memory, as `stele record reread` does with a stored one.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { findCorrections } from '../../../custodian/updates/reread/corrections.ts'
import { convertAgain } from '../../../custodian/updates/reread/originals.ts'
import { replay } from '../../../custodian/updates/reread/replay.ts'
import { isOriginal } from '../../../institution/tombstones/fingerprints.ts'
import { parseWithDecimals } from '../../../interop/fhir/decimals.ts'
import { folderOf } from '../../compat/release.ts'
import type { MemoryChart } from './memory-chart.ts'

const FEEDS = JSON.parse(gunzipSync(readFileSync(join(folderOf('0b3c5777'), 'feeds.json.gz'))))

/** Each input of a crossing case, with the versions that release 0.3.0 made of it. */
export const releasedFeed = (name: string) =>
  FEEDS[name].map(({ input, versions }) => ({
    input,
    resources: versions.map((text) => parseWithDecimals(text)),
  }))

export const resourcesIn = (chart: MemoryChart) =>
  Array.from(chart.records.values(), ({ text }) => JSON.parse(text))

export async function rereadInMemory(chart: MemoryChart, senders = [], alreadyHeld = new Map()) {
  const resources = Array.from(chart.records.values(), ({ text }) => parseWithDecimals(text))
  const stored = new Map(resources.map((each) => [each.id, each]))
  const originals = resources.filter(isOriginal).map((resource) => {
    const conversion = convertAgain(resource, {}, { senders, clients: new Map() })
    if (typeof conversion === 'string') throw new Error(conversion)
    return { resource, conversion, accounts: ['hers'] }
  })
  const { corrections, held } = findCorrections(
    await replay(originals, stored),
    stored,
    alreadyHeld,
  )
  for (const [id, { resource }] of corrections) stored.set(id, resource)
  // All are stored again, which keeps the originals in their order.
  chart.store([...stored.values()])
  const changes = [...corrections.values()].map((it) => `${it.action} ${it.resource.resourceType}`)
  return { changes, left: [...new Set(held.values())] }
}

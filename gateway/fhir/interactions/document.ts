/** `Bundle/ID` of a posted document: its Composition, and the permitted records that this cites. */
import { randomUUID } from 'node:crypto'
import { CHART_URLS } from '../../../client/charts/bundle.ts'
import type { RequestReading } from '../read/reading.ts'
import { lastUpdatedOf, type Served } from '../read/served.ts'
import { urlOf } from '../search/bundle.ts'

/** How deep references are followed. Each level costs an access decision. */
const LEVELS_MAX = 8

/**
 * Builds the document Bundle by following the Composition's references, level by level. It leaves
 * out what the caller may not read, and throws a 503 in an outage.
 */
export async function assembleDocument(
  reading: RequestReading,
  composition: Served,
): Promise<Served> {
  const all = [composition]
  const seen = new Set([`Composition/${composition.id}`])
  // `link` resolves a resource's references in place, and `linksOf` then lists their targets.
  await reading.link(all)
  for (let level = 0; level < LEVELS_MAX; level++) {
    const names = all
      .flatMap((each) => [...reading.linksOf(each).values()])
      .filter((name) => !seen.has(name) && reading.caller.scopes.allows(name.split('/')[0]!, 'r'))
    for (const name of names) seen.add(name)
    const found = await reading.named(names)
    await reading.link(found)
    all.push(...found)
  }
  reading.requireNoOutage()
  reading.recordAsServed(all)
  const tag = reading.issues.map(({ code, diagnostics }) => ({
    system: CHART_URLS.tag,
    code,
    display: diagnostics,
  }))
  const { id, version } = composition
  const lastUpdated = lastUpdatedOf(composition)
  const json = {
    resourceType: 'Bundle',
    id,
    meta: { versionId: `${version}`, lastUpdated, ...(tag.length > 0 && { tag }) },
    identifier: { system: 'urn:ietf:rfc:3986', value: `urn:uuid:${randomUUID()}` },
    type: 'document',
    timestamp: new Date().toISOString(),
    entry: all.map((each) => ({ fullUrl: urlOf(reading, each), resource: each.json })),
  }
  return { ...composition, type: 'Bundle', json }
}

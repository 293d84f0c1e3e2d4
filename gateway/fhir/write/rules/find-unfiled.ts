/** Adds to a request the uploads and catalogue entries that it cites, so that the rules see them too. */
import { randomUUID } from 'node:crypto'
import { asText } from '../../../../interop/fhir/json.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { baseUrlOf } from '../../http.ts'
import { Unfiled, type UnfiledPlace } from '../../unfiled.ts'
import { LITERAL_REFERENCE, BundleReferences } from '../shared/bundle-references.ts'
import type { UnfiledPlaces } from '../shared/targets.ts'
import { linksIn, type ParsedWrite, type Write } from '../shared/write.ts'

/**
 * Finds the uploads and catalogue entries that the writes update or cite. Each cited one becomes a
 * further write, as if the request had held a copy of it.
 */
export async function findUnfiled(
  context: GatewayContext,
  caller: Caller,
  sent: readonly ParsedWrite[],
  onlyType?: string,
): Promise<{ readonly copies: ParsedWrite[]; readonly places: UnfiledPlaces }> {
  const unfiled = context.service(Unfiled)
  const bundle = BundleReferences.index(
    sent.map(({ write }) => write),
    baseUrlOf(context),
  )
  const places = new Map<Write, UnfiledPlace | undefined>()
  const seen = new Set<string>()
  // The queue grows, because a copy may cite further entries.
  const queue = [...sent]
  for (const { write, refusal } of queue) {
    if (refusal !== undefined) continue
    if (write.id !== undefined) places.set(write, await unfiled.find(caller, write.type, write.id))
    for (const { target } of linksIn(write)) {
      const [, type = '', id] =
        LITERAL_REFERENCE.exec(bundle.relative(asText(target['reference']) ?? '')) ?? []
      const name = `${type}/${id}`
      if (id === undefined || seen.has(name) || bundle.find(name)) continue
      if (onlyType !== undefined && type !== onlyType) continue
      seen.add(name)
      const entry = await unfiled.find(caller, type, id)
      const served = entry && (await unfiled.serve(caller, entry))
      if (!served) continue
      const copy = { resource: served.json, type, id, isUpdate: true, isCopy: true }
      queue.push({ write: { ...copy, randomName: randomUUID() } })
    }
  }
  return { copies: queue.slice(sent.length), places }
}

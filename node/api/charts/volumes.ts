/** The `volume` methods. */
import type { UseSources } from '../../../contracts/access/authority.ts'
import { partOf } from '../../../contracts/access/chart-decision.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { chartRequest } from '../../../primitives/calls/charts/chart-requests.ts'
import { decode } from '../../../primitives/codec.ts'
import type { NamedRecords, NextVolume } from '../../../rpc/methods/volume.ts'
import type { VolumePort, VolumeQuery } from '../../../rpc/methods/volume.ts'
import type { Caller } from '../../../rpc/ports.ts'
import { authorityByVolumes, findVolume } from '../../charts/find-volume.ts'
import { mergedField, mergedForReader } from '../../charts/merged-accounts.ts'
import { mayName, nameVolume } from '../../charts/name-records.ts'
import { finalPermit, releaseRefused, requireInForce } from '../../charts/permits.ts'
import type { PermitParts } from '../../charts/permits.ts'
import { presentSources } from './chart-reader.ts'
import { notFound } from './chart.ts'
import type { NodeView } from '../node-view.ts'
import { Turns } from '../turns.ts'

/** One call searches for this long at most. */
const SEARCH_MS = 3_000
/** An answer ends with the volume in which it has named 16,384 keys, in hex. */
const NAMED_DIGITS = 16_384 * 32

/** Between a vote and its first block, the ledger takes no request for a volume. */
export function sourcesOfNextBlock(parts: NodeView<'clock' | 'world'>['parts']): UseSources {
  const present = presentSources(parts)
  return { ...present, protocol: protocolAt(present.reader, BigInt(parts.world.height + 1)) }
}

export class NodeVolumes implements VolumePort {
  readonly #node: NodeView<keyof PermitParts>
  readonly #turns = new Turns(1)

  constructor(node: NodeView<keyof PermitParts>) {
    this.#node = node
  }

  async next(
    { request, after }: VolumeQuery,
    caller: Caller,
    catchUp: () => Promise<void>,
  ): Promise<NextVolume> {
    const asked = { ...decode(chartRequest, fromHex(request)), requester: fromHex(caller.account) }
    const sources = (): UseSources => sourcesOfNextBlock(this.#node.parts)
    const merged = mergedField(asked.subject, mergedForReader(sources(), asked))
    if (after === undefined && authorityByVolumes(sources(), asked) === undefined)
      return { status: 'undivided', volume: null, ...merged }
    await catchUp()
    const deadline = performance.now() + SEARCH_MS
    for (let last = after; ;) {
      await this.#turns.next()
      const step = findVolume(sources(), asked, last)
      if (step.status !== 'searching' || performance.now() > deadline) return { ...step, ...merged }
      last = step.volume!
    }
  }

  async records({ request, after }: VolumeQuery, caller: Caller): Promise<NamedRecords> {
    const { parts } = this.#node
    const permit = await finalPermit(parts, fromHex(request))
    const { decision, opened } = permit
    if (toHex(decision.requester) !== caller.account) throw notFound()
    if (!mayName(permit)) throw releaseRefused(decision.request, 'RELEASE_NO_PERMIT')
    await requireInForce(parts, permit)
    const { capacity, localPurpose } = opened
    const use = { ...decision, part: partOf(decision), capacity, localPurpose }
    const { height } = parts.world
    const deadline = performance.now() + SEARCH_MS
    const packs: NamedRecords['packs'] = []
    let digits = 0
    for (let last = after; ;) {
      await this.#turns.next()
      const named = nameVolume(sourcesOfNextBlock(parts), use, last)
      if (named === undefined) throw releaseRefused(decision.request, 'BASIS_GONE')
      packs.push(...named.packs)
      for (const { keys } of named.packs.flat()) digits += keys.length
      if (named.next === null || digits >= NAMED_DIGITS || performance.now() > deadline) {
        await requireInForce(parts, permit)
        return { packs, next: named.next, height }
      }
      last = named.next
    }
  }
}

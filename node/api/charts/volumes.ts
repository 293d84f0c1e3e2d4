/** The `volume` method. */
import type { UseSources } from '../../../contracts/access/authority.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { chartRequest } from '../../../primitives/calls/charts/chart-requests.ts'
import { decode } from '../../../primitives/codec.ts'
import type { NextVolume, VolumePort, VolumeQuery } from '../../../rpc/methods/volume.ts'
import type { Caller } from '../../../rpc/ports.ts'
import { authorityByVolumes, findVolume } from '../../charts/find-volume.ts'
import { mergedField, mergedForReader } from '../../charts/merged-accounts.ts'
import { presentSources } from './chart-reader.ts'
import type { NodeView } from '../node-view.ts'
import { Turns } from '../turns.ts'

/** One call searches for this long at most. */
const SEARCH_MS = 3_000

/** Between a vote and its first block, the ledger takes no request for a volume. */
export function sourcesOfNextBlock(parts: NodeView<'clock' | 'world'>['parts']): UseSources {
  const present = presentSources(parts)
  return { ...present, protocol: protocolAt(present.reader, BigInt(parts.world.height + 1)) }
}

export class NodeVolumes implements VolumePort {
  readonly #node: NodeView<'clock' | 'world'>
  readonly #turns = new Turns(1)

  constructor(node: NodeView<'clock' | 'world'>) {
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
}

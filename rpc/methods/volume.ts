/** The method with which a reader walks through a large chart. `requestChart` uses it. */
import { Type, type Static } from 'typebox'
import { fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { auth, hash, hexUpTo, nullable, oneOf, record } from '../schema.ts'
import { callerOf } from '../signed.ts'
import { mergedAccounts } from '../shapes/merge.ts'

const nextVolume = record({
  status: oneOf(['undivided', 'found', 'searching', 'end']),
  volume: nullable(hash('with `found`, the volume to request; with `searching`, the next `after`')),
  ...mergedAccounts.properties,
})
export type NextVolume = Static<typeof nextVolume>

export interface VolumeQuery {
  readonly request: string
  readonly after?: string
}

export interface VolumePort {
  /** `catchUp` waits for a linearizable read. A small chart needs none. */
  next(query: VolumeQuery, caller: Caller, catchUp: () => Promise<void>): Promise<NextVolume>
}

export interface VolumePorts {
  readonly volume: VolumePort
  readonly reads: ReadBarrier
}

const next = methodDefiner<VolumePorts>()({
  name: 'volume_next',
  summary: 'Finds the next volume of a chart in which a request by the caller would open an entry.',
  description:
    'Pass the volume to `access.requestVolume`, and afterwards as `after`. `undivided` means that the chart is small or that the request would be denied: send `access.requestChart`. A long search pauses with `searching`.',
  params: {
    request: hexUpTo(1024, 'the arguments of `access.requestChart`; the cursor is ignored'),
    auth,
    after: Type.Optional(hash('a volume; default: start with the first')),
    minHeight: Type.Optional(
      Type.Integer({
        minimum: 0,
        description: 'of the decision on `after`; a node that has reached it asks no quorum',
      }),
    ),
  },
  result: nextVolume,
  errors: ['RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'a large chart',
      params: { request: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { status: 'found', volume: SAMPLE.record },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: 30_000,
  handle: (ports, params, context) =>
    ports.volume.next(params, callerOf(context), () =>
      fresh(ports, 'linearizable', context, params.minHeight),
    ),
})

export const volumeMethods = [next] as const

/** The calls that advance a chart's index. */
import type { ChartRow } from '../../../primitives/calls/charts/chart-row.ts'
import { chartsCalls } from '../../../primitives/calls/charts/charts.ts'
import { VOLUME_LIMITS } from '../../../primitives/calls/charts/volumes.ts'
import { call, pass, type Call } from '../../runtime/contract.ts'
import { refuse } from '../codes.ts'
import { mayErase } from '../corrections.ts'
import { announced, recoveryDelay } from '../tables.ts'
import { advance, backlogBytes } from './advance.ts'
import { NO_PROGRESS } from './chart-index.ts'
import { progress } from './tables.ts'
import { isDivided } from './volumes.ts'

/** Makes a call that appends a row of this kind to `args.subject` advance the index too. */
export function indexing(
  kind: ChartRow['change']['kind'],
  appending: Call<unknown, unknown>,
): Call<unknown, unknown> {
  return {
    ...appending,
    apply(context, args, prepared) {
      appending.apply(context, args, prepared)
      advance(context, (args as { readonly subject: Uint8Array }).subject, kind)
    },
  }
}

/** The same for a call that ends the wait of `args.erasure`. No limit on the backlog stops those. */
export function indexingSettled(settling: Call<unknown, unknown>): Call<unknown, unknown> {
  return {
    ...settling,
    apply(context, args, prepared) {
      settling.apply(context, args, prepared)
      const { erasure } = args as { readonly erasure: Uint8Array }
      advance(context, context.get(announced, erasure)!.subject, 'settlement')
    },
  }
}

/** It changes no decision. The patient may send it, so that a backlog cannot hold up an erasure. */
export const advanceIndex = call({
  args: chartsCalls.advanceIndex,
  check(context, { subject, volumeBytes }) {
    if (!mayErase(context, subject)) return refuse('NOT_CUSTODIAN')
    if (volumeBytes === null) {
      const isBehind = isDivided(context, subject) && backlogBytes(context, subject) > 0
      return isBehind ? pass(undefined) : refuse('ALREADY_DONE')
    }
    // Tiny volumes would make a real chart slow to read, for good.
    const isDevelopment = context.get(recoveryDelay) !== undefined
    return isDevelopment && volumeBytes <= VOLUME_LIMITS.bytes
      ? pass(undefined)
      : refuse('VOLUME_SIZE_INVALID')
  },
  apply(context, { subject, volumeBytes }) {
    if (volumeBytes !== null) {
      const known = context.get(progress, subject) ?? NO_PROGRESS
      const room = Math.min(known.room, volumeBytes)
      context.put(progress, [subject], { ...known, volumeBytes, room })
    }
    advance(context, subject, undefined)
  },
})

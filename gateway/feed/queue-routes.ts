/** The methods that show the queue, and accept a loss. They name no message and no patient. */
import { Type } from 'typebox'
import type { FeedGap, FeedQueueStatus } from '../../client/portal/feed.ts'
import { CLOSED } from '../../primitives/closed-object.ts'
import { readAfreshMs } from '../clients/mark.ts'
import type { PortalApi } from '../core/api.ts'
import type { GatewayContext } from '../core/context.ts'
import { forbidden } from '../core/refusal.ts'
import { methodsFor, RECORDS_OFFICE } from '../core/staff-methods.ts'
import { QueueCopies } from './copies/queue-copies.ts'
import { QueueGaps, type KnownGap } from './queue-gaps.ts'
import { FeedQueue } from './queue.ts'

const NOTHING = Type.Object({}, CLOSED)
const ACCEPTANCE = Type.Object({ gap: Type.String({ maxLength: 64 }) }, CLOSED)

export function serveFeedQueue(api: PortalApi, context: GatewayContext): void {
  const method = methodsFor(RECORDS_OFFICE, api)

  method('feed.queue', NOTHING, async (): Promise<FeedQueueStatus> => {
    const { queued, oldestAtMs, isFull, isRecovered, waitsFor } = context
      .service(FeedQueue)
      .status()
    const gap = context.service(QueueGaps).current
    return {
      isUsed: context.institution.senders.some(({ acknowledge }) => acknowledge === 'queued'),
      // A gateway that has no sign of a queue goes on before enough members have answered.
      isRecovered: isRecovered && context.service(QueueCopies).isOpen,
      queued,
      oldestAtMs,
      isFull,
      waitsFor,
      gap: gap && (await describeGap(context, gap)),
    }
  })

  api.signed('feed.acceptLoss', ACCEPTANCE, async ({ gap }, { isOwn, kind }) => {
    if (!isOwn || kind !== 'institution')
      throw forbidden("only this institution's operator key may accept a loss")
    const accepted = await context.service(QueueGaps).accept(gap)
    return { accepted: accepted ? await describeGap(context, accepted) : null }
  })
}

async function describeGap(context: GatewayContext, gap: KnownGap): Promise<FeedGap> {
  const { institution, signal } = context
  const isKeyLost =
    !context.service(QueueCopies).isKnownToExist && (await readAfreshMs(context)) !== undefined
  const { members } = await institution.client.call('cluster_membership', {}, { signal })
  const silent = members
    .filter(({ member }) => gap.silent.includes(member))
    .map(({ member, name }) => ({ member, name }))
  return { ...gap, lost: gap.lost.length, silent, ...(isKeyLost && { isKeyLost }) }
}

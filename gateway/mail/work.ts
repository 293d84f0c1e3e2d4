/** The background work of e-mail. It also runs without a server, for relatives at other hospitals. */
import type { MetricsRegister } from '../../primitives/ports.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { currentStanding } from '../core/confirmed-rows.ts'
import type { GatewayContext } from '../core/context.ts'
import { Mail } from './mail.ts'
import { createMailMetrics } from './metrics.ts'
import { NewsBacklog } from './news-backlog.ts'
import { NewsFollower } from './news-follower.ts'
import { NewsSender, type NewsHooks } from './news-sender.ts'
import { NoticeFollower, type RecoveryHooks } from './notice-follower.ts'
import { deliveryMode } from './outbox.ts'
import { MailQueue, type Perform } from './queue.ts'
import { ServerPause } from './server-pause.ts'

const PAUSE_MS = 2_000

export function startMail(
  context: GatewayContext,
  register: MetricsRegister,
  { findSeenHeight, ...recoveries }: RecoveryHooks & Pick<NewsHooks, 'findSeenHeight'>,
): void {
  const metrics = createMailMetrics(register)
  const queue = context.service(MailQueue)
  const follower = new NoticeFollower(context, recoveries)
  for (const outcome of ['sent', 'failed']) metrics.attempts.inc({ outcome }, 0)
  const perform: Perform = async (item, key) => {
    const failure = await context.service(Mail).perform(item, key)
    if (item.work.to === 'server') metrics.attempts.inc({ outcome: failure ? 'failed' : 'sent' })
    return failure
  }
  context.every('reading notices for e-mail', PAUSE_MS, () => follower.catchUp())
  context.every('retrying e-mail', PAUSE_MS, async () => {
    await queue.work(perform)
    const { waiting, refused, oldestMs } = queue.measure()
    metrics.waiting.set(waiting)
    metrics.refused.set(refused)
    metrics.delay.set(Math.max(oldestMs, Date.now() - follower.caughtUpMs) / 1000)
    metrics.pause.set((await context.service(ServerPause).remainingMs()) / 1000)
    metrics.newsDelay.set(context.service(NewsBacklog).delayMs() / 1000)
  })
  if (deliveryMode(context) === 'none') return
  const sender = new NewsSender(context, {
    findSeenHeight,
    hasKey: async (account, key) => {
      const standing = await currentStanding(context, fromHex(account))
      return standing?.signKeys.some((each) => toHex(each.key) === key) === true
    },
    onAttempt: (outcome) => metrics.attempts.inc({ outcome }),
  })
  context.every('following charts for e-mail', PAUSE_MS, () =>
    context.service(NewsFollower).catchUp(),
  )
  context.every('sending e-mail about news', PAUSE_MS, () => sender.sendDue())
}

// A restored gateway waits at a gap in its queue, until a member returns or the operator accepts it.
import t from 'tap'
import { checkFeed } from '../../../cli/commands/doctor/feed.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { QueueCopies } from '../../../gateway/feed/copies/queue-copies.ts'
import { QueueGaps } from '../../../gateway/feed/queue-gaps.ts'
import { serveFeedQueue } from '../../../gateway/feed/queue-routes.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { startHolders, textOf } from './queue-holders.ts'

const members = ['city', 'lake', 'hill', 'bay'].map((name, at) => ({ member: at + 1, name }))
const texts = ({ messages }) => messages.map(({ content }) => textOf(content))

/** Only lake and hill have the second message, and both are away after the restore. */
async function restoreWithGap(t) {
  const net = await startHolders(t)
  const before = net.gateway()
  await before.open()
  await before.put(Buffer.from('first'))
  await net.quiet()
  net.set('away', 4)
  await before.put(Buffer.from('second'))
  await net.loseMachine(1)
  net.set('up', 4)
  net.set('away', 2, 3)

  const institution = { senders: [], client: { call: async () => ({ members }) } }
  const context = new GatewayContext({}, { institution, logger: silentLogger })
  const copies = net.gateway()
  const service = context.service.bind(context)
  context.service = (Service) => (Service === QueueCopies ? copies : service(Service))
  const methods = {}
  serveFeedQueue({ signed: (name, _schema, answer) => (methods[name] = answer) }, context)
  const operator = { isOwn: true, kind: 'institution' }
  return {
    net,
    open: () => context.service(QueueGaps).open(),
    status: () => methods['feed.queue']({}, operator),
    accept: ({ id }) => methods['feed.acceptLoss']({ gap: id }, operator),
  }
}

t.test('a gap names the silent members, and closes when one of them returns', async (t) => {
  const { net, open, status, accept } = await restoreWithGap(t)
  await t.rejects(accept({ id: '' }), { status: 503 }, 'nothing is accepted in advance')
  t.equal((await open()).kind, 'gap')
  const { gap } = await status()
  t.same(gap, { id: gap.id, lost: 0, found: 1, isTailUnknown: true, silent: members.slice(1, 3) })
  net.set('up', 3)
  t.same(texts(await open()), ['first', 'second'])
  t.same(await accept(gap), { accepted: null })
})

t.test('an acceptance passes only the gap that the operator saw', async (t) => {
  const { net, open, status, accept } = await restoreWithGap(t)
  await open()
  const { gap } = await status()
  await t.rejects(accept({ id: 'mistyped' }), { code: 'GATEWAY_GAP_CHANGED' })
  net.set('away', 4)
  await t.rejects(accept(gap), 'more is missing now')
  net.set('up', 4)
  t.equal((await open()).kind, 'gap', 'a refused acceptance is forgotten')
  const [first, second, opened] = await Promise.all([accept(gap), accept(gap), open()])
  t.same([first.accepted, second.accepted, texts(opened)], [gap, null, ['first']])
  t.same(texts(await net.gateway().open()), ['first'], 'the next start does not ask again')
})

t.test('the doctor fails a blocked queue, and warns of a late one', async (t) => {
  const judge = (metrics) => checkFeed(new Map(Object.entries(metrics)))[0]?.status
  t.equal(judge({ queue_blocked: 1 }), 'fail')
  t.equal(judge({ queue_blocked: 0, queued_oldest_seconds: 301 }), 'warn')
  t.equal(judge({ queue_blocked: 0, queued_oldest_seconds: 300 }), undefined)
})

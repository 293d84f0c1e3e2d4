// Goal: however slow a line is, a leader does not fill it with repetitions, and what was lost is sent again. Method: a line that keeps all it is given, timers by hand.
import t from 'tap'
import { AppendSender } from '../../consensus/append-sender.ts'
import type { Append } from '../../consensus/core/message.ts'
import { decodeMessage } from '../../consensus/message-wire.ts'

function slowLine() {
  const line = { open: true, queue: [] as string[] }
  const due: (() => void)[] = []
  const later = (callback: () => void): (() => void) => {
    due.push(callback)
    return () => {}
  }
  const sender = new AppendSender({
    clock: { nowMs: () => 0, monotonicMs: () => 0 },
    timers: { soon: later, after: later, every: later },
    transport: {
      queuedAppends: () => line.queue.length,
      send: (_to, _channel, frame) => {
        const { prevIndex, entries } = decodeMessage(frame) as Append
        if (line.open) line.queue.push(`${entries.length} after ${prevIndex}`)
        return line.open
      },
    },
  })
  const send = (prevIndex: number, count: number, { term = 1, to = 2 } = {}): boolean => {
    const entries = Array.from({ length: count }, (_, i) => ({ index: prevIndex + 1 + i, term, kind: 'block' as const, data: Uint8Array.of(i) }))
    const taken = sender.send({ type: 'append', from: 1, to, term, prevIndex, prevTerm: 1, prevDigest: undefined, entries, commit: 0 })
    for (const callback of due.splice(0)) callback()
    return taken
  }
  return { line, sender, send }
}

t.test('a probe that is repeated before its answer goes without entries, and with them once it was answered', async (t) => {
  const { line, sender, send } = slowLine()
  send(5, 3)
  send(5, 4)
  sender.heardFrom(2)
  send(5, 4)
  t.same(line.queue, ['3 after 5', '0 after 5', '4 after 5'])
})

t.test('what the line did not take, or took in another term or for another node, is no reason to leave entries out', async (t) => {
  const { line, send } = slowLine()
  line.open = false
  t.equal(send(5, 1), false)
  line.open = true
  send(5, 1)
  send(5, 1, { to: 3 })
  send(5, 1, { term: 2 })
  t.same(line.queue, ['1 after 5', '1 after 5', '1 after 5'])
})

t.test('a thousand heartbeats beside a full window leave room for entries', async (t) => {
  const { line, send } = slowLine()
  send(0, 1)
  for (let i = 0; i < 1000; i++) send(1, 0)
  send(1, 1)
  t.same(line.queue, ['1 after 0', '0 after 1', '0 after 1', '0 after 1', '1 after 1'])
  line.queue.length = 0
  send(2, 0)
  t.same(line.queue, ['0 after 2'], 'on a free line the leader asks again: all may have been lost')
})

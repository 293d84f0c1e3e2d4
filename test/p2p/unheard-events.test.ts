import { TypedEventEmitter } from '@libp2p/interface'
import t from 'tap'
import { skipUnheardEvents } from '../../p2p/unheard-events.ts'

t.test('that a stream is idle is told only to whoever listens, as one does who closes it', async (t) => {
  skipUnheardEvents()
  const emitter = new TypedEventEmitter<{ idle: Event; close: Event }>()
  const dispatched = t.capture(emitter, 'dispatchEvent', emitter.dispatchEvent)
  emitter.safeDispatchEvent('idle')
  t.equal(dispatched().length, 0)
  let heard = 0
  emitter.addEventListener('idle', () => { heard++ })
  emitter.safeDispatchEvent('idle')
  emitter.safeDispatchEvent('close')
  t.same([heard, dispatched().length], [1, 2])
})

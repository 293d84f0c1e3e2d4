import { TypedEventEmitter } from '@libp2p/interface'

const { safeDispatchEvent } = TypedEventEmitter.prototype

/**
 * Makes no event that nobody listens for. After every message each of the three layers of a connection announces that it is idle, which is heard only while it closes.
 *
 * libp2p has no setting for it, so a public method of the exported class is changed for the whole process (ADR 0013). Calling this twice is harmless.
 */
export function skipUnheardEvents(): void {
  TypedEventEmitter.prototype.safeDispatchEvent = function (type, detail) {
    return (type === 'idle' && this.listenerCount(type) === 0) || safeDispatchEvent.call(this, type, detail)
  }
}

/**
 * Remembers which messages were stored. The importer orders versions by MSH-7, so without this a
 * late resend would undo a later message that has the same time.
 */
import { createHash } from 'node:crypto'
import { DAY_MS } from '../../primitives/time.ts'
import type { GatewayContext } from '../core/context.ts'
import type { Store } from '../core/store.ts'

const KEPT_MS = 7 * DAY_MS

/** A message's digest → when it was stored. */
const storedOf = (context: GatewayContext): Promise<Store<number>> => context.store('mllp')

export async function unlessStored(
  context: GatewayContext,
  message: Uint8Array,
  store: () => Promise<void>,
): Promise<void> {
  const stored = await storedOf(context)
  const digest = createHash('sha256').update(message).digest('hex')
  await stored.exclusive(digest, async () => {
    if ((await stored.get(digest)) !== undefined) return
    await store()
    await stored.put(digest, Date.now())
  })
}

export function forgetOldMessages(context: GatewayContext): void {
  context.every('forgetting old HL7 v2 messages', DAY_MS, async () => {
    const stored = await storedOf(context)
    for await (const [digest, atMs] of stored.entries()) {
      context.signal.throwIfAborted()
      if (atMs + KEPT_MS < Date.now()) await stored.delete(digest)
    }
  })
}

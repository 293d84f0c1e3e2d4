// Opens the copies of a member's queue in a node's folder, with the key of that member's gateway.
import assert from 'node:assert/strict'
import { deriveSecret } from '../../gateway/database/key.ts'
import { QUEUE_SECRET, QueueCipher } from '../../gateway/feed/copies/cipher.ts'
import { addressIn, queueFolder } from '../../node/records/queue-store.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ObjectLog } from '../../storage/object-log.ts'

/** Returns the content of every copy, whatever the progress record says of it. */
export async function queuedAt(dataDir: string, gatewayKey: Uint8Array, member: number) {
  const cipher = new QueueCipher(deriveSecret(gatewayKey, QUEUE_SECRET))
  const log = new ObjectLog({ directory: queueFolder(dataDir) })
  const contents: Uint8Array[] = []
  for await (const key of log.keys()) {
    const { owner, number } = addressIn(key)
    const sealed = log.get(key)
    if (owner !== member || number === null || sealed === undefined) continue
    const body = cipher.open({ number: String(number), sealed: toHex(sealed) })
    assert.ok(body, `copy ${number} in ${dataDir} opens`)
    contents.push(body.content)
  }
  return contents
}

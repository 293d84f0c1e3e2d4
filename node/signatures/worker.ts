import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import type { MessagePort } from 'node:worker_threads'
import { signatureSelfTest } from '../../primitives/signature-self-test.ts'
import { allValid, verifyNow } from './batch.ts'
import { packItems, unpackItems } from './packing.ts'

interface Batch { readonly id: number; readonly count: number; readonly packed: Uint8Array }

/** From this many signatures on, checking all at once is cheaper than one by one even when each has its own key. */
const TOGETHER_MIN = 16
signatureSelfTest((publicKey, message, signature) => signature.length === 64 && allValid(packItems([{ publicKey, message, signature }]), 1))

/** What comes by this port is checked before everything that waits. */
const urgent = workerData as MessagePort

/** Checks packed batches of signatures off the event loop; answers one verdict byte per signature, in order. */
function check({ id, count, packed }: Batch): void {
  const verdicts = count >= TOGETHER_MIN && allValid(packed, count) ? new Uint8Array(count).fill(1) : oneByOne(packed)
  parentPort!.postMessage({ id, verdicts }, [verdicts.buffer])
}

/** Names the bad ones of a batch in which not all are valid. */
function oneByOne(packed: Uint8Array): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(unpackItems(packed), (item) => (verifyNow(item) ? 1 : 0))
}

urgent.on('message', check)
parentPort!.on('message', (batch: Batch) => {
  for (let next = receiveMessageOnPort(urgent); next !== undefined; next = receiveMessageOnPort(urgent)) check(next.message as Batch)
  check(batch)
})

import { availableParallelism } from 'node:os'
import { MessageChannel, Worker } from 'node:worker_threads'
import { createSigner } from '../primitives/signature.ts'
import type { SignatureItem } from '../primitives/signature.ts'
import { createTransaction, signatureItems } from '../primitives/transaction.ts'
import { packItems } from '../node/signatures/packing.ts'
import { random, validUntil } from './transactions.ts'

/** Signatures that the nodes' worker is given at once: it checks few of them one by one, many together (docs/contributors/adr/0026-signatures-are-checked-together.md). */
export const VERIFIED = { oneByOne: 15, together: 256 } as const

/**
 * Signatures of transactions that all cores together verify in a second, `batch` at a time and by the worker of the nodes, with nothing else to do.
 * Divided by the number of nodes that share the machine it is the most that they could ever commit: each checks every signature itself.
 */
export async function verificationsPerSecond(seconds: number, batch: number): Promise<number> {
  const packed = packItems(signatures(batch))
  const workers = Array.from({ length: availableParallelism() }, () => {
    const { port2: urgent } = new MessageChannel()
    return new Worker(new URL('../node/signatures/worker.ts', import.meta.url), { execArgv: [], workerData: urgent, transferList: [urgent] })
  })
  try {
    await Promise.all(workers.map((worker) => verifyBatch(worker, packed, batch)))
    const started = performance.now()
    const counts = await Promise.all(workers.map(async (worker) => {
      let count = 0
      for (; performance.now() - started < seconds * 1000; count += batch) await verifyBatch(worker, packed, batch)
      return count
    }))
    return counts.reduce((sum, count) => sum + count, 0) / ((performance.now() - started) / 1000)
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()))
  }
}

function signatures(count: number): SignatureItem[] {
  const signer = createSigner(random(32))
  const chain = random(32)
  return Array.from({ length: count }, () => signatureItems(createTransaction({ chain, account: random(32), contract: 'identity', call: 'enroll', args: random(100), validUntil: validUntil(), salt: random(16) }, signer))[0]!)
}

/** Throws when a good signature is refused: then the figure would mean nothing. */
function verifyBatch(worker: Worker, packed: Uint8Array, count: number): Promise<void> {
  return new Promise((resolve, reject) => {
    worker.once('message', ({ verdicts }: { verdicts: Uint8Array }) => {
      if (verdicts.every((verdict) => verdict === 1)) resolve()
      else reject(new Error('a good signature was refused'))
    })
    worker.postMessage({ id: 0, count, packed })
  })
}

/**
 * Verifies presentations of credentials. Each takes as long as a thousand signatures, so they have
 * a thread of their own, which starts with the first one. If it dies, the next one starts another.
 */
import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { onThreadEnd } from '../../host/thread.ts'
import { SteleError } from '../../primitives/error.ts'
import type { SignatureItem } from '../../primitives/signature.ts'

interface Job extends PromiseWithResolvers<boolean> {
  readonly item: SignatureItem
}

export class PresentationVerifier {
  readonly #forBlocks: Job[] = []
  readonly #forAdmission: Job[] = []
  #running: Job | undefined
  #worker: Worker | undefined

  /** Those in blocks go first, so that a flood at admission delays a block by one at most. */
  verify(item: SignatureItem, isForAdmission: boolean): Promise<boolean> {
    const job = { item, ...Promise.withResolvers<boolean>() }
    ;(isForAdmission ? this.#forAdmission : this.#forBlocks).push(job)
    if (this.#running === undefined) this.#next()
    return job.promise
  }

  async stop(error: SteleError): Promise<void> {
    const worker = this.#worker
    this.#fail(error)
    await worker?.terminate()
  }

  #next(): void {
    this.#running = this.#forBlocks.shift() ?? this.#forAdmission.shift()
    if (this.#running === undefined) return this.#worker?.unref()
    this.#worker ??= this.#start()
    this.#worker.ref()
    // Copies, because a view would take its whole buffer along.
    const { publicKey, message, signature } = this.#running.item
    const copy = (bytes: Uint8Array): Uint8Array => new Uint8Array(bytes)
    const item = { publicKey: copy(publicKey), message: copy(message), signature: copy(signature) }
    this.#worker.postMessage(item, [])
  }

  #start(): Worker {
    const url = new URL(`./presentation-worker${extname(import.meta.filename)}`, import.meta.url)
    const worker = new Worker(url, { execArgv: [], env: { ...process.env, NODE_OPTIONS: '' } })
    worker.on('message', (isValid: boolean) => {
      this.#running?.resolve(isValid)
      this.#next()
    })
    onThreadEnd(worker, (cause) => {
      const message = 'the thread that verifies presentations ended'
      this.#fail(new SteleError({ code: 'VERIFIER_FAILED', message, cause }))
    })
    return worker
  }

  #fail(error: SteleError): void {
    const jobs = [this.#running, ...this.#forBlocks.splice(0), ...this.#forAdmission.splice(0)]
    this.#running = undefined
    this.#worker = undefined
    for (const job of jobs) job?.reject(error)
  }
}

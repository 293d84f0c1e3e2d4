// Runs the parsers in a worker with a small heap.
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

/** The stack is as large as that of a main thread. */
const resourceLimits = { maxOldGenerationSizeMb: 128, stackSizeMb: 1 }

export class Parsers {
  #worker: Worker | undefined

  /** `read`, or the code of a refusal. Rejects after any other error, or if the heap runs out. */
  async read(format: string, input: string | Uint8Array, seed = 0): Promise<string> {
    const url = new URL('./worker.ts', import.meta.url)
    this.#worker ??= new Worker(url, { resourceLimits, execArgv: [] })
    const bytes = new Uint8Array(Buffer.from(input))
    this.#worker.postMessage({ format, bytes, seed }, [bytes.buffer])
    try {
      return (await once(this.#worker, 'message'))[0]
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  async stop(): Promise<void> {
    await this.#worker?.terminate()
    this.#worker = undefined
  }
}

import { errorCode } from '../../primitives/error.ts'
import { Slots } from '../../primitives/slots.ts'

interface Line { readonly slots: Slots; readonly broken: AbortController }

/** Bounds what is on the way to each node, whoever sends it. The rest waits in line, and its time has not begun: what shares a link with too much else arrives too late, and then all of it was sent in vain. */
export class SendLines {
  readonly #atOnce: number
  readonly #lines = new Map<number, Line>()

  constructor({ atOnce }: { readonly atOnce: number }) {
    this.#atOnce = atOnce
  }

  /** Runs `send` when its turn has come. Where a node does not answer one, all who wait for it fail with the same error: each would hold up the next for as long again. */
  async run<T>(node: number, send: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const line = this.#lines.get(node) ?? { slots: new Slots({ slots: this.#atOnce, queueMax: Infinity }), broken: new AbortController() }
    this.#lines.set(node, line)
    await line.slots.take(AbortSignal.any([signal, line.broken.signal]))
    try {
      return await send()
    } catch (error) {
      // A vault's own code is an answer, or about this node's disk.
      if (!signal.aborted && errorCode(error)?.startsWith('VAULT_') !== true) {
        if (this.#lines.get(node) === line) this.#lines.delete(node)
        line.broken.abort(error)
      }
      throw error
    } finally {
      line.slots.give()
    }
  }
}

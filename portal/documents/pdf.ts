/** Reads the pages of PDFs in a worker, which is stopped if a page takes too long. */
import { startWorker } from '../app/start-worker.ts'

export interface PdfRequest {
  /** Absent if the file is that of the last request. */
  readonly bytes: Uint8Array | undefined
  readonly number: number
  readonly draws: boolean
}

export interface PdfPage {
  readonly pages: number
  readonly words: string
  readonly isPartial: boolean
  readonly picture?: Blob
}

export type PdfAnswer = PdfPage | 'locked' | 'failed'

/** The first page includes the download of PDF.js. */
const PAGE_MS_MAX = 45_000

const startPdfWorker = async (): Promise<Worker> =>
  startWorker((await import('./pdf-worker.ts?worker&url')).default)

export class PdfReader {
  #worker: Promise<Worker> | undefined
  #open: Uint8Array | undefined
  #turn: Promise<unknown> = Promise.resolve()
  #isClosed = false

  page(bytes: Uint8Array, number: number, draws = false): Promise<PdfAnswer> {
    const ask = (): Promise<PdfAnswer> => this.#ask(bytes, number, draws)
    return (this.#turn = this.#turn.then(ask, ask))
  }

  /** Draws every page. If the first one fails, the number of pages is unknown, and it stands alone. */
  async allPages(bytes: Uint8Array): Promise<PdfAnswer[]> {
    const first = await this.page(bytes, 1, true)
    if (typeof first === 'string') return [first]
    const all: PdfAnswer[] = [first]
    while (all.length < first.pages) all.push(await this.page(bytes, all.length + 1, true))
    return all
  }

  close(): void {
    this.#isClosed = true
    this.#stop()
  }

  #stop(): void {
    void this.#worker?.then((worker) => worker.terminate())
    this.#worker = this.#open = undefined
  }

  async #ask(bytes: Uint8Array, number: number, draws: boolean): Promise<PdfAnswer> {
    if (this.#isClosed) return 'failed'
    const worker = await (this.#worker ??= startPdfWorker())
    const { port1, port2 } = new MessageChannel()
    // A view would take along all the other records of its buffer.
    worker.postMessage({ bytes: bytes === this.#open ? undefined : bytes.slice(), number, draws }, [
      port2,
    ])
    this.#open = bytes
    const answer = await new Promise<PdfAnswer | void>((resolve) => {
      port1.onmessage = ({ data }) => resolve(data)
      worker.onerror = () => resolve()
      setTimeout(resolve, PAGE_MS_MAX)
    })
    port1.close()
    if (!answer) this.#stop()
    return answer ?? 'failed'
  }
}

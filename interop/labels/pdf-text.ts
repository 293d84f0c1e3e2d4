/** Reads a PDF's text in a thread with limits on time and memory. The caller's thread waits. */
import { createHash } from 'node:crypto'
import { extname } from 'node:path'
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { LRUCache } from 'lru-cache'
import type { DecodedText } from './decoded-text.ts'

export const PDF_BYTES_MAX = 32_000_000
const LIMITS = { startMs: 30_000, readMs: 5000, growthBytes: 400_000_000, idleMs: 60_000 }
/** The result for a file that was not read: no text, and marked as incomplete. */
const UNREADABLE: DecodedText = { text: '', complete: false }

/** Recent results by the file's hash, since an import judges a resource more than once. */
const recentResults = new LRUCache<string, DecodedText>({
  maxSize: 4_000_000,
  sizeCalculation: ({ text }) => text.length + 1000,
})
let thread: ReturnType<typeof startThread> | undefined
/**
 * When the last two files broke a limit, the earlier first. After two within a minute, no file is
 * read until the first is a minute old, so that such files cannot stall a server.
 */
let lastOverrunsMs = [-Infinity, -Infinity]

/** Whether `%PDF-` stands near the start, with no XML or JSON before it. */
export const isPdf = (bytes: Uint8Array): boolean =>
  /^[^<{]{0,200}%PDF-\d/.test(String.fromCharCode(...bytes.subarray(0, 206)))

function startThread() {
  const { port1: port, port2 } = new MessageChannel()
  const signal = new Int32Array(new SharedArrayBuffer(4))
  const worker = new Worker(
    new URL(`./pdf-worker${extname(import.meta.filename)}`, import.meta.url),
    {
      execArgv: [],
      env: {},
      workerData: { port: port2, signal },
      transferList: [port2],
    },
  )
  // The message might quote the file, so only the error's name is reported.
  worker.on('error', ({ name }: Error) => process.emitWarning(`the PDF reader failed: ${name}`))
  // The next file starts another thread.
  worker.once('exit', (): void => {
    if (thread?.worker === worker) stopThread()
  })
  worker.unref()
  return { worker, port, signal, idle: setTimeout(stopThread, LIMITS.idleMs).unref() }
}

function stopThread(): void {
  clearTimeout(thread?.idle)
  void thread?.worker.terminate()
  thread = undefined
  recentResults.clear()
}

/**
 * Blocks until the thread answers. If time or memory runs out, it stops the thread and returns
 * undefined. It watches the whole process, because a heap limit does not cover unpacked streams.
 */
function awaitAnswerOrStop(waitMs: number): unknown {
  const { port, signal } = thread!
  const untilMs = performance.now() + waitMs
  const bytesMax = process.memoryUsage.rss() + LIMITS.growthBytes
  for (;;) {
    const seen = Atomics.load(signal, 0)
    const received = receiveMessageOnPort(port)
    if (received) return received.message
    if (performance.now() > untilMs || process.memoryUsage.rss() > bytesMax) break
    Atomics.wait(signal, 0, seen, 10)
  }
  lastOverrunsMs = [lastOverrunsMs[1]!, performance.now()]
  stopThread()
  return undefined
}

/**
 * Returns a PDF's text. A file that is too large, or breaks a limit, gives none and is incomplete.
 */
export function readPdf(bytes: Uint8Array): DecodedText {
  const isPaused = performance.now() - lastOverrunsMs[0]! < LIMITS.idleMs
  if (bytes.length > PDF_BYTES_MAX || isPaused) return UNREADABLE
  const key = createHash('sha256').update(bytes).digest('base64')
  if (recentResults.has(key)) return recentResults.get(key)!
  if (thread === undefined) {
    thread = startThread()
    if (!awaitAnswerOrStop(LIMITS.startMs)) return UNREADABLE
  }
  const copy = new Uint8Array(bytes)
  thread.idle.refresh()
  thread.port.postMessage(copy, [copy.buffer])
  const result = (awaitAnswerOrStop(LIMITS.readMs) as DecodedText | undefined) ?? UNREADABLE
  recentResults.set(key, result)
  return result
}

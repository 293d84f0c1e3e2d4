/** Writes log lines to standard error without waiting for whoever reads them. */
import { constants, fstatSync, openSync, writeSync } from 'node:fs'
import { errorCode } from '../primitives/error.ts'
import type { Logger } from '../primitives/ports.ts'
import { LogRotation } from './log-rotation.ts'

const WAITING_BYTES_MAX = 8 * 1024 * 1024
const RETRY_MS = 20
const EXIT_RETRIES = 50

/** A line goes out at once if there is room. Otherwise it waits, or is dropped and counted. */
export class LogOutput {
  readonly #fd = nonBlockingStderr()
  readonly #report: Logger['error']
  readonly #rotation: LogRotation | undefined
  readonly #waiting: Buffer[] = []
  #waitingBytes = 0
  #dropped = 0
  #retry: NodeJS.Timeout | undefined

  /** `report` logs the output's own failures, once it works again. */
  constructor(report: Logger['error']) {
    this.#report = report
    // `stele run`, `up` and `dev` name the file that they opened as this process's standard error.
    const path = process.env['STELE_LOG_FILE']
    this.#rotation = path === undefined ? undefined : new LogRotation(path, this.#fd)
    process.once('exit', () => {
      for (let left = EXIT_RETRIES; left > 0 && this.#flush() === 'EAGAIN'; left--)
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS)
    })
  }

  write(line: string): void {
    if (this.#waitingBytes > WAITING_BYTES_MAX) return void this.#dropped++
    // While lines wait, the file may end in half of one.
    if (this.#waiting.length === 0) this.#rotate()
    const bytes = Buffer.from(line)
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.length
    this.#flush()
  }

  #rotate(): void {
    try {
      this.#rotation?.rotateIfFull()
    } catch (error) {
      this.#report({ event: 'log-not-rotated', error }, 'the log file could not be rotated')
    }
  }

  /** Returns the code of the error that stopped it: a full or closed pipe, or a full disk. */
  #flush(): string | undefined {
    clearTimeout(this.#retry)
    try {
      for (let bytes = this.#waiting[0]; bytes !== undefined; bytes = this.#waiting[0]) {
        const written = writeSync(this.#fd, bytes)
        this.#waitingBytes -= written
        if (written === bytes.length) this.#waiting.shift()
        else this.#waiting[0] = bytes.subarray(written)
      }
    } catch (error) {
      this.#retry = setTimeout(() => this.#flush(), RETRY_MS).unref()
      return errorCode(error)
    }
    const dropped = this.#dropped
    this.#dropped = 0
    if (dropped > 0)
      this.#report(
        { event: 'log-dropped', lines: dropped },
        'lines were dropped while the log could not be written',
      )
    return undefined
  }
}

/**
 * Opens a pipe or terminal again, because any process that shares the inherited descriptor can make
 * it block. A socket cannot be opened again, so `process.stderr` makes that one non-blocking.
 */
function nonBlockingStderr(): number {
  if (fstatSync(2).isFile()) return 2
  const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants
  try {
    return openSync('/proc/self/fd/2', O_WRONLY | O_NONBLOCK | O_NOCTTY)
  } catch {
    return process.stderr.fd
  }
}

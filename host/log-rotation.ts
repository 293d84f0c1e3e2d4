/** Limits the log file that a parent process has opened as a service's standard error. */
import { closeSync, copyFileSync, existsSync, fstatSync, fsyncSync, ftruncateSync } from 'node:fs'
import { openSync, renameSync, rmSync, statSync } from 'node:fs'

const LIMITS = { bytesMax: 10 * 2 ** 20, olderFiles: 9 }

/**
 * Copies and truncates, because Node cannot redirect its standard error, where it reports a crash.
 * The only writer does so synchronously between two lines, so no line is lost.
 */
export class LogRotation {
  readonly #path: string
  readonly #fd: number
  readonly #limits: typeof LIMITS
  #dueBytes: number

  /** `fd` must be open for appending. */
  constructor(path: string, fd: number, limits: typeof LIMITS = LIMITS) {
    this.#path = path
    this.#fd = fd
    this.#limits = limits
    this.#dueBytes = limits.bytesMax
  }

  /** If it throws, the file keeps its lines, and the next attempt waits for `bytesMax` more. */
  rotateIfFull(): void {
    const open = fstatSync(this.#fd)
    if (open.size < this.#dueBytes) return
    this.#dueBytes = open.size + this.#limits.bytesMax
    const named = statSync(this.#path)
    if (named.ino !== open.ino || named.dev !== open.dev)
      throw new Error('another program has replaced the log file; restart the service')
    const copy = `${this.#path}.new`
    try {
      copyDurably(this.#path, copy)
      this.#shiftIn(copy, 1)
    } finally {
      rmSync(copy, { force: true })
    }
    ftruncateSync(this.#fd)
    this.#dueBytes = this.#limits.bytesMax
  }

  /** Gives `file` this number, after moving on the file that has it. The oldest is overwritten. */
  #shiftIn(file: string, number: number): void {
    const target = `${this.#path}.${number}`
    if (number < this.#limits.olderFiles && existsSync(target)) this.#shiftIn(target, number + 1)
    renameSync(file, target)
  }
}

function copyDurably(from: string, to: string): void {
  copyFileSync(from, to)
  const fd = openSync(to, 'r')
  try {
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}

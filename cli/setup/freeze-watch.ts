/**
 * Tells a frozen service from a slow one, for `stele run` (ADR 0140).
 *
 * The supervisor writes a line to the service's standard input, and the service's event loop echoes
 * it. While the echo is missing, the kernel's view of the main thread decides what counts against
 * the service. The watch counts its own ticks and reads no clock, so a suspended machine or
 * supervisor costs the service nothing.
 */
import { readMainThread } from '../../host/main-thread.ts'

export const FREEZE_LIMITS = { tickMs: 5_000, stoppedMs: 20_000, hungMs: 120_000 }

export class FreezeWatch {
  readonly #pid: number
  readonly #ping: () => void
  #phase: 'starting' | 'answered' | 'asked' = 'starting'
  #cpuMs = 0
  #stoppedMs = 0
  #hungMs = 0

  constructor(pid: number, ping: () => void) {
    this.#pid = pid
    this.#ping = ping
  }

  /** Call it for each line that the service prints. The first one ends its start. */
  heard(): void {
    this.#phase = 'answered'
    this.#stoppedMs = 0
    this.#hungMs = 0
  }

  /** Call it every `tickMs`. If the service is frozen, it returns the reason. */
  tick(): string | undefined {
    const { tickMs, stoppedMs, hungMs } = FREEZE_LIMITS
    const { state, cpuMs } = readMainThread(this.#pid)
    const usedMs = Math.min(Math.max(cpuMs - this.#cpuMs, 0), tickMs)
    this.#cpuMs = cpuMs

    // A tool that throttles a process stops it too, but lets it work in between.
    this.#stoppedMs = state === 'T' && usedMs === 0 ? this.#stoppedMs + tickMs : 0
    if (this.#stoppedMs >= stoppedMs) return `frozen (stopped for ${stoppedMs / 1000} s)`

    if (this.#phase === 'answered') {
      this.#phase = 'asked'
      this.#ping()
    } else if (this.#phase === 'asked') {
      // A wait for a processor or a disk is the machine's fault, and a restart would not cure it.
      this.#hungMs += state === 'S' ? tickMs : usedMs
    }
    return this.#hungMs >= hungMs ? `frozen (no answer for ${hungMs / 1000} s)` : undefined
  }
}

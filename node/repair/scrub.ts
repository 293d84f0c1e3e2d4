/** Checks in the background what a start does not read, and decides when a start must read it all. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Task } from '../../host/tasks.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { FileSystem } from '../../state/fs/file-system.ts'
import { nodeFileSystem } from '../../state/fs/node-file-system.ts'
import { LedgerScrub } from '../../state/ledger/scrub.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { ProgressFile, type Progress } from './scrub-progress.ts'
import { checkNextRows, checkNextTable, isLarge } from './state-scrub.ts'

const SCHEDULE = { firstMs: 2_000, intervalMs: 5_000, retryMs: 60_000 }
const PAUSE_MS = 10

export const isStoreDamage = (error: unknown): boolean =>
  ['LEDGER_DAMAGED', 'STATE_DAMAGED', 'STATE_READ_FAILED'].includes(errorCode(error) ?? '')

export interface ScrubPorts {
  readonly fileSystem?: FileSystem | undefined
  readonly logger: Logger
  readonly signal: AbortSignal
}

export class StoreScrub {
  readonly #ports: ScrubPorts
  readonly #stateDirectory: string
  readonly #segments: LedgerScrub
  readonly #progress: Record<'ledger' | 'state', ProgressFile>
  readonly #pause = () => sleep(PAUSE_MS, undefined, { signal: this.#ports.signal })

  constructor(dataDir: string, ports: ScrubPorts) {
    const ledger = join(dataDir, 'ledger')
    const state = join(dataDir, 'state')
    this.#ports = ports
    this.#stateDirectory = state
    this.#segments = new LedgerScrub(ports.fileSystem ?? nodeFileSystem, ledger, this.#pause)
    this.#progress = { ledger: new ProgressFile(ledger), state: new ProgressFile(state) }
  }

  /** Whether a start may leave the store's old data to the scrub. */
  covers(store: 'ledger' | 'state'): boolean {
    return this.#progress[store].read() !== undefined
  }

  /** Has the next start check a whole store. A lost row of the state can show as almost any failure. */
  suspect(error: unknown): void {
    const code = errorCode(error)
    try {
      if (code === 'LEDGER_DAMAGED') this.#progress.ledger.revoke()
      else if (code?.startsWith('LEDGER_') !== true) this.#progress.state.revoke()
    } catch (cause) {
      // The caller must still stop the node.
      this.#ports.logger.error(
        { error: cause },
        'a full check at the next start could not be requested',
      )
    }
  }

  /** Call as soon as both stores are open and sound. */
  opened(): void {
    for (const file of Object.values(this.#progress)) file.allow()
  }

  background(world: WorldState, onDamaged: (error: unknown) => void): Task[] {
    const steps = [() => this.stepLedger(Date.now()), () => this.stepState(world, Date.now())]
    return steps.map((step) => ({
      schedule: SCHEDULE,
      failure: 'the scrub of ledger or state failed',
      pass: () =>
        step().catch((error: unknown) => {
          if (!isStoreDamage(error)) throw error
          onDamaged(error)
        }),
    }))
  }

  async stepLedger(nowMs: number): Promise<void> {
    await advance(this.#progress.ledger, nowMs, async ({ file }) => ({
      file: await this.#segments.checkNext(file),
      row: '',
    }))
    await this.#segments.summarizeNew()
  }

  async stepState(world: WorldState, nowMs: number): Promise<void> {
    if (!isLarge(this.#stateDirectory)) return
    await advance(this.#progress.state, nowMs, async ({ startMs, file, row }) => {
      if (row !== '') return { file: 0, row: await checkNextRows(world, row, this.#pause) }
      const table = await checkNextTable(this.#stateDirectory, file, startMs)
      return { file: table, row: table === 0 ? '00' : '' }
    })
  }
}

/** Runs one slice of the current pass, or of a new one if the last began a day ago. */
async function advance(
  progress: ProgressFile,
  nowMs: number,
  slice: (from: Progress) => Promise<Omit<Progress, 'startMs'>>,
): Promise<void> {
  const last = progress.read()
  // This start checked everything.
  if (last === undefined) return progress.write({ startMs: nowMs, file: 0, row: '' })
  const ended = last.file === 0 && last.row === ''
  if (ended && Math.abs(nowMs - last.startMs) < DAY_MS) return
  const from = ended ? { ...last, startMs: nowMs } : last
  await progress.write({ ...from, ...(await slice(from)) })
}

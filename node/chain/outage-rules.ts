/** What a hospital's node has been told about outages, and the ledger does not know. */
import { join } from 'node:path'
import { exists } from '../../host/files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { progressBytes, readProgress, writeProgress } from '../../storage/progress-file.ts'

export interface Restriction {
  readonly kind: 'reader' | 'chart'
  readonly account: string
  readonly officer: string
  readonly timeMs: number
}

export interface Declared {
  readonly clinician: string
  readonly subject: string
  readonly sinceMs: number
  readonly full: boolean
}

export interface Rules {
  /** The outage that is going on. It is stored, so that a restart does not begin its 72 hours anew. */
  readonly outage: { readonly sinceMs: number; readonly untilMs: number } | null
  readonly restrictions: readonly Restriction[]
  readonly emergencies: readonly Declared[]
}

const NONE: Rules = { outage: null, restrictions: [], emergencies: [] }

export class LocalRules {
  readonly path: string
  readonly #lock = new KeyedLock()
  #rules: Rules | undefined

  constructor(dataDir: string) {
    this.path = join(dataDir, 'outage-rules')
  }

  /** Undefined if the file is damaged. Nothing may open then, because it may have closed charts. */
  get current(): Rules | undefined {
    return this.#rules
  }

  async open(): Promise<void> {
    this.#rules = exists(this.path) ? await readProgress<Rules>(this.path) : NONE
  }

  /**
   * The file as a backup holds it, or undefined if nothing is closed. An outage and its break-glass
   * stay behind. A damaged file is copied as an empty one, which is damaged too, so nothing opens.
   */
  backupBytes(): Uint8Array | undefined {
    if (this.#rules === undefined) return new Uint8Array()
    const { restrictions } = this.#rules
    return restrictions.length === 0 ? undefined : progressBytes({ ...NONE, restrictions })
  }

  /** The change is on disk before it counts. It is not made while the file is damaged. */
  update(change: (rules: Rules) => Partial<Rules>): Promise<void> {
    return this.#lock.run('', async () => {
      if (this.#rules === undefined) return
      const next = { ...this.#rules, ...change(this.#rules) }
      await writeProgress(this.path, next)
      this.#rules = next
    })
  }
}

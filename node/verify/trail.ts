/** Compares the catalog of the audit archives with the rows that a replay gives. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { DatabaseView, Row } from '../../state/db/database.ts'
import {
  coverageOf,
  digestOfRows,
  heightOf,
  isBelowHorizon,
  isDeletedPart,
  partFrom,
  partKey,
  readCatalog,
  xor,
} from '../../state/db/trail-catalog.ts'
import type { Catalog } from '../../state/db/trail-catalog.ts'
import type { VerifyJournal } from './report.ts'

const NO_ARCHIVES = { archived: [], horizon: 0 }

export class ArchiveComparison {
  readonly #view: DatabaseView
  readonly #journal: VerifyJournal
  #catalog: Catalog = { ...NO_ARCHIVES, periods: [], deleted: undefined, notices: NO_ARCHIVES }
  /** By the end of the period. */
  readonly #replayed = new Map<number, Uint8Array>()

  constructor(view: DatabaseView, journal: VerifyJournal) {
    this.#view = view
    this.#journal = journal
  }

  async start(): Promise<void> {
    await this.#reading(async () => void (this.#catalog = await readCatalog(this.#view)))
  }

  /** Whether the row is archived or deleted, so that the database may or may not still hold it. */
  covers(key: Uint8Array): boolean {
    return isBelowHorizon(this.#catalog, key)
  }

  add(row: Row): void {
    const height = heightOf(row.key)
    const end = coverageOf(this.#catalog, row.key).archived.find(
      (each) => each.start <= height && height < each.end,
    )?.end
    if (end !== undefined) this.#replayed.set(end, xor(this.#digestOf(end), digestOfRows([row])))
  }

  /** `isWhole`: every block was replayed. `has` asks the vault, if that is verified too. */
  finish(isWhole: boolean, has?: (blob: Uint8Array) => boolean): Promise<void> {
    return this.#reading(async () => {
      const { periods, horizon } = this.#catalog
      for (const { end } of periods.filter((period) => period.end <= horizon)) {
        let stored = digestOfRows([])
        for await (const row of this.#view.range({ from: partKey(end), to: partKey(end + 1) })) {
          const part = partFrom(row)
          if (isDeletedPart(this.#catalog, part)) continue
          const { digest, ref } = part
          stored = xor(stored, digest)
          if (has?.(ref.blob) !== false) continue
          const rule = 'the vault holds the audit archive'
          const details = { blob: toHex(ref.blob) }
          this.#journal.find({ part: 'vault', code: 'VAULT_NOT_FOUND', rule, details })
        }
        if (isWhole && !equalBytes(stored, this.#digestOf(end)))
          this.#find('an audit archive holds the rows that its blocks gave', { below: end })
      }
    })
  }

  #digestOf(end: number): Uint8Array {
    return this.#replayed.get(end) ?? digestOfRows([])
  }

  async #reading(task: () => Promise<void>): Promise<void> {
    try {
      await task()
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      this.#find('the catalog of the audit archives can be read', { reason: error.code })
    }
  }

  #find(rule: string, details: Record<string, unknown>): void {
    this.#journal.find({ part: 'state', code: 'INDEX_DAMAGED', rule, details })
  }
}

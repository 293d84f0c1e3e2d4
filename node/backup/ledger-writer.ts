/** Builds a new ledger from a backup's blocks. It holds no vote and no attestation of any node. */
import { systemRandom } from '../../host/system.ts'
import { invariant } from '../../primitives/assert.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { nodeFileSystem, nodeTimers } from '../../state/fs/node-file-system.ts'
import { createLedgerFrom } from '../../state/ledger/create.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import { openLedger } from '../../state/ledger/open.ts'
import type { Entry, StoredCertificate } from '../../state/ledger/record.ts'
import type { Manifest } from './format.ts'

/** Appends share a sync until they hold this much. */
const UNSYNCED = { appendsMax: 1_000, bytesMax: 4 * 1024 * 1024 } as const

const DISK = {
  fileSystem: nodeFileSystem,
  timers: nodeTimers,
  logger: silentLogger,
  random: systemRandom,
  // A failed write also rejects its append.
  failed: () => undefined,
}

export class LedgerWriter {
  readonly #ledger: Ledger
  readonly #unsynced: Promise<void>[] = []
  #bytes = 0

  private constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  static async create(directory: string, manifest: Manifest): Promise<LedgerWriter> {
    const { chain, base, configs } = manifest
    const { segmentBytes } = (configs.node['ledger'] ?? {}) as { segmentBytes?: number }
    const options = { directory, chainId: fromHex(chain), ...(segmentBytes && { segmentBytes }) }
    if (base.index > 0) {
      await createLedgerFrom(options, DISK, {
        base: { ...base, hash: fromHex(base.hash) },
        hardState: { term: base.term, vote: 0, commit: base.index },
        attestation: undefined,
        bootCounter: 0,
        entries: [],
      })
    }
    const opened = await openLedger(options, DISK)
    invariant(opened.status === 'normal', 'a new ledger is whole')
    return new LedgerWriter(opened.ledger)
  }

  /** Every entry of a backup is committed. */
  addEntry(entry: Entry): Promise<void> {
    const hardState = { term: entry.term, vote: 0, commit: entry.index }
    const isNewTerm = entry.term !== this.#ledger.hardState().term
    const batch = { entries: [entry], ...(isNewTerm && { hardState }) }
    return this.#add(this.#ledger.append(batch), entry.data.length)
  }

  addCertificate(certificate: StoredCertificate): Promise<void> {
    return this.#add(this.#ledger.append({ certificate }), certificate.bytes.length)
  }

  /** Everything is on disk when this resolves. */
  async finish(): Promise<void> {
    const hardState = { ...this.#ledger.hardState(), commit: this.#ledger.lastIndex() }
    await Promise.all([...this.#unsynced, this.#ledger.append({ hardState })])
  }

  close(): Promise<void> {
    return this.#ledger.close()
  }

  async #add(written: Promise<void>, bytes: number): Promise<void> {
    // It is awaited later, and must not count as unhandled until then.
    written.catch(() => undefined)
    this.#unsynced.push(written)
    this.#bytes += bytes
    if (this.#unsynced.length < UNSYNCED.appendsMax && this.#bytes < UNSYNCED.bytesMax) return
    this.#bytes = 0
    await Promise.all(this.#unsynced.splice(0))
  }
}

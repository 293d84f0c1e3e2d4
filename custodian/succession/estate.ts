/**
 * Tracks the charts that a departed member has left to this one, and that are not restored yet.
 * After a start, that is all of them.
 */
import type { Client } from '../../client/create-client.ts'
import { subjectCounts, subjects } from '../../contracts/charts/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { genesisAccountId } from '../../primitives/genesis.ts'
import type { Succession } from '../backup/custody.ts'

const LISTED_AT_ONCE = 1_024

/** The progress of one open succession. Accounts are named in hex. */
export class Estate {
  readonly total: number
  /** The charts that are not fully restored yet, in the order in which they are tried. */
  readonly pending: Set<string>
  /** The pending charts whose patient a lookup would not find yet. */
  readonly unidentified: Set<string>
  /** The pending charts of which something did not open. */
  readonly damaged = new Set<string>()
  succession: Succession
  /** The ledger has accepted the succession's end, though the last read may not show that. */
  isEnded = false
  /** The charts that the last round left are tried again when `situation` changes, or at `atMs`. */
  retry: { readonly situation: string; readonly atMs: number; readonly waitMs: number } | undefined

  constructor(succession: Succession, accounts: readonly string[]) {
    this.succession = succession
    this.pending = new Set(accounts)
    this.unidentified = new Set(accounts)
    this.total = this.pending.size
  }

  markRestored(name: string): void {
    for (const set of [this.pending, this.unidentified, this.damaged]) set.delete(name)
  }

  /** Moves a chart to the end, so that it cannot hold up the others. */
  postpone(name: string): void {
    const wasPending = this.pending.delete(name)
    if (wasPending) this.pending.add(name)
  }
}

/**
 * Lists the charts with proofs, so that a node cannot hide one and end the succession early. The
 * institutions' own charts come first, because their tag keys open the tombstones.
 */
export async function loadEstate(
  client: Client,
  succession: Succession,
  signal: AbortSignal,
): Promise<Estate> {
  const state = remoteState(client, 'rising', { signal })
  const accounts: string[] = []
  for (const enroller of succession.enrollers) {
    const institution = toHex(genesisAccountId(client.chain.id, enroller))
    const count = await state.read((reader) => reader.get(subjectCounts, enroller)!)
    for (let from = 0; from < count; from += LISTED_AT_ONCE) {
      const length = Math.min(LISTED_AT_ONCE, count - from)
      const positions = Array.from({ length }, (_, at) => from + at)
      const ids = await state.readEach(positions, (reader, at) =>
        reader.get(subjects, enroller, at)!,
      )
      for (const at of positions) state.forget(subjects.keyOf(enroller, at))
      for (const name of ids.map(toHex)) {
        if (name === institution) accounts.unshift(name)
        else accounts.push(name)
      }
    }
  }
  return new Estate(succession, accounts)
}

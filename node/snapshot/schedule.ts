import type { ChainParameters } from '../../primitives/genesis.ts'
import type { MemberPeriod } from '../../primitives/member-history.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import { usesHeight } from './spacing.ts'

type Rhythm = Pick<ChainParameters, 'snapshotBlocks' | 'snapshotBytes'>

/**
 * At which heights snapshots are made: the same on every node, because it depends on the blocks and the parameters under them alone. Asked once for each block, in order. One is made of the first block of an epoch: for
 * those before it the voters of their time must vouch, and too few of these may be left for anybody to join.
 */
export class SnapshotSchedule {
  #bytes = 0
  #epoch = 0

  /**
   * Continues where a node stands: counts the bytes of the blocks since the last snapshot height at or below `height`. `known`: a height at which a snapshot was certainly made, 0 for none. `periods`: the member sets up to `height`.
   * Multiples of `snapshotBlocks` are such heights too, so no more than that many blocks are looked at, in memory.
   */
  static at(parameters: Rhythm, ledger: Pick<Ledger, 'firstHeight' | 'indexOfHeight' | 'entryBytes'>, height: number, known: number, periods: readonly MemberPeriod[] = []): SnapshotSchedule {
    const schedule = new SnapshotSchedule()
    schedule.#epoch = periods.at(-1)?.set.epoch ?? 0
    const opened = schedule.#epoch === 0 ? 0 : Number(periods.find(({ set }) => set.epoch === schedule.#epoch)!.from)
    const from = Math.max(opened, Math.floor(height / parameters.snapshotBlocks) * parameters.snapshotBlocks, known <= height ? known : 0, ledger.firstHeight() - 1)
    for (let each = from + 1; each <= height; each++) schedule.ends(each, bytesOf(ledger, each), parameters, schedule.#epoch)
    return schedule
  }

  /** True when a snapshot is made after this block of `epoch` with `bytes` bytes. The parameters are those its state holds: members change them by vote. `lastBytes` is the size of this node's last snapshot. */
  ends(height: number, bytes: number, { snapshotBlocks, snapshotBytes }: Rhythm, epoch: number, lastBytes = 0): boolean {
    this.#bytes += bytes
    if (height % snapshotBlocks !== 0 && this.#bytes < snapshotBytes && epoch === this.#epoch) return false
    const opensEpoch = epoch !== this.#epoch
    this.#epoch = epoch
    this.#bytes = 0
    return opensEpoch || usesHeight(height, lastBytes, { snapshotBlocks, snapshotBytes })
  }
}

function bytesOf(ledger: Pick<Ledger, 'indexOfHeight' | 'entryBytes'>, height: number): number {
  const index = ledger.indexOfHeight(height)
  return index === undefined ? 0 : ledger.entryBytes(index)
}

/**
 * Remembers the newest block that the node has proven. In an outage the custodian takes no proof of
 * an older one, in which the switch may still be on, or a stolen key still valid.
 */
import { join } from 'node:path'
import { getStateProof } from '../../client/actions/get-state-proof.ts'
import type { Client } from '../../client/create-client.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { outageSwitchKey } from '../../primitives/calls/outages.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { readProgress, writeProgress } from '../../storage/progress-file.ts'

const SCHEDULE = { firstMs: 5_000, intervalMs: 15_000, retryMs: 15_000 } as const
const CALL_MS = 5_000

interface Known {
  /** A recovery of the network begins a new epoch, and may go on from an earlier block. */
  readonly epoch: number
  readonly height: number
}

export interface KnownHeightParts {
  readonly client: Client
  readonly member: number
  readonly changes?: Changes
  readonly logger: Logger
  readonly signal: AbortSignal
}

export class KnownHeight {
  readonly background: Task
  readonly #path: string
  readonly #parts: KnownHeightParts
  #known: Known = { epoch: 0, height: 0 }

  constructor(directory: string, parts: KnownHeightParts) {
    this.#path = join(directory, 'known-height')
    this.#parts = parts
    const failure = 'the newest proven block could not be stored'
    const pass = (): Promise<void> => this.refresh()
    this.background = { schedule: SCHEDULE, failure, pass, changes: parts.changes }
  }

  get minHeight(): bigint {
    return BigInt(this.#known.height)
  }

  async open(): Promise<void> {
    this.#known = (await readProgress<Known>(this.#path)) ?? this.#known
  }

  async refresh(): Promise<void> {
    const { client, member, logger, signal } = this.#parts
    const options = { signal, retries: 0, timeoutMs: CALL_MS }
    const proof = await getStateProof(client, { key: outageSwitchKey(member) }, options).catch(
      (error: unknown) => {
        if (!(error instanceof SteleError)) throw error
        // The chain has no block yet, or the node is down, which the other tasks report.
        logger.debug({ code: error.code }, 'the node proves no block')
      },
    )
    // A hospital that has never turned the switch on has no block in which it is on.
    if (proof?.value === undefined) return
    const {
      height,
      header: { epoch },
    } = proof
    const known = this.#known
    const isNewer = epoch > known.epoch || (epoch === known.epoch && height > known.height)
    if (!isNewer) return
    this.#known = { epoch, height }
    await writeProgress(this.#path, this.#known)
  }
}

/** Keeps a node that starts on an old copy of its data folder from being locked out for good. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SyncProtocol } from '../../p2p/sync-protocol.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { decodePresence, encodePresence } from './rollback-guard.ts'
import type { Presence, PresenceWatch } from './rollback-guard.ts'

const METHOD = 'start-check'
const RETRY_MS = 200
const REASON_BYTES_MAX = 200

/** Tells a peer why this node would refuse its start, and records nothing. Empty: it would not. */
export function serveStartCheck(sync: SyncProtocol, presence: PresenceWatch): void {
  sync.handle(METHOD, async (from, body) =>
    utf8Bytes(presence.objection(from, decodePresence(body)) ?? ''),
  )
}

export interface StartCheckPorts {
  readonly dataDir: string
  readonly sync: Pick<SyncProtocol, 'request'>
  readonly own: () => Presence
  readonly voters: () => readonly number[]
  readonly onOutdated: (error: SteleError) => void
  readonly signal: AbortSignal
  readonly logger: Logger
}

/**
 * A peer that hears of a rollback ignores the node for ever. So the node first asks each peer what
 * it would make of this start. More than f voters must object to end the start: fewer may lie.
 */
export class StartCheck {
  readonly #ports: StartCheckPorts
  readonly #accepted = new Set<number>()
  readonly #objections = new Map<number, string>()

  constructor(ports: StartCheckPorts) {
    this.#ports = ports
  }

  /** Whether the node may take part with this peer. Asks until it answers or `signal` aborts. */
  async admits(node: number, closed: AbortSignal): Promise<boolean> {
    const { sync, own, logger } = this.#ports
    const signal = AbortSignal.any([closed, this.#ports.signal])
    while (!this.#accepted.has(node) && !signal.aborted) {
      // Entries that other peers have sent since the start must not hide what was missing.
      const question = encodePresence({ ...own(), last: own().startLast })
      let reason: Uint8Array
      try {
        reason = await sync.request(node, METHOD, question, { signal, maxBytes: REASON_BYTES_MAX })
      } catch (error) {
        // An older version cannot be asked. Nor can a peer in repair, so this is not remembered.
        if (errorCode(error) === 'P2P_METHOD_UNKNOWN') return true
        logger.debug({ node, code: errorCode(error) }, 'a peer did not check this start yet')
        await sleep(RETRY_MS, undefined, { ref: false })
        continue
      }
      if (reason.length > 0) {
        this.#objected(node, new TextDecoder().decode(reason).replaceAll(/[^ -~]/g, '?'))
        return false
      }
      this.#objections.delete(node)
      this.#accepted.add(node)
    }
    return this.#accepted.has(node)
  }

  #objected(node: number, reason: string): void {
    const { dataDir, own, voters, onOutdated, logger } = this.#ports
    logger.error(
      { code: 'NODE_DATA_OUTDATED', node, reason },
      'a peer knows a later state of this node; nothing is sent to it',
    )
    this.#objections.set(node, reason)
    const by = voters().filter((voter) => this.#objections.has(voter))
    if (by.length <= Math.floor((voters().length - 1) / 3)) return
    // Each try raises the start counter, which may be all that tells this copy from the real folder.
    writeFileSync(markerOf(dataDir), positionOf(own()), { mode: 0o600, flush: true })
    onOutdated(outdated({ dataDir, by, reason }))
  }
}

/** Refuses a ledger that peers found outdated before. Throws `NODE_DATA_OUTDATED`. */
export function mustNotBeOutdated(dataDir: string, start: Position): void {
  const marker = markerOf(dataDir)
  // The right ledger may have been copied over the old one, which leaves the marker behind.
  if (existsSync(marker) && readFileSync(marker, 'utf8') === positionOf(start))
    throw outdated({ dataDir, marker })
}

type Position = Pick<Presence, 'startTerm' | 'startLast'>

const markerOf = (dataDir: string): string => join(dataDir, 'outdated')
const positionOf = ({ startTerm, startLast }: Position): string =>
  `term ${startTerm}, last entry ${startLast}\n`

const outdated = (details: Readonly<Record<string, unknown>>): SteleError =>
  new SteleError({
    code: 'NODE_DATA_OUTDATED',
    message:
      'the data folder is empty or an old copy; put back the folder that this node last ran on, or replace the node',
    details,
  })

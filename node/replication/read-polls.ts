/**
 * Carries the polls of `FollowerReads` over Raft's control channel.
 *
 * An earlier release disconnects a peer that sends an unknown control frame, but only refuses an
 * unknown request. So a node polls a peer only after a request on this connection has succeeded.
 */
import type { LogView } from '../../consensus/core/log.ts'
import type { Driver } from '../../consensus/driver.ts'
import { FollowerReads, pollMessage, type PollMessage } from '../../consensus/follower-reads.ts'
import { processTimers } from '../../consensus/timers.ts'
import type { Network } from '../../p2p/network.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import type { RaftLines } from './raft-transport.ts'

const METHOD = 'polls'
const NOTHING = new Uint8Array(0)
/** A peer that is still starting refuses the request too, so it is asked again after this long. */
const ASK_AGAIN_MS = 5_000

interface Collaborators {
  readonly driver: Pick<Driver, 'isRunning' | 'readIndex' | 'status'>
  readonly lines: Pick<RaftLines, 'blame' | 'sendPoll' | 'trustedPeers'>
  readonly peers: Pick<Network['peers'], 'onConnection'>
  readonly sync: Pick<Network['sync'], 'handle' | 'request'>
  readonly log: Pick<LogView, 'term'>
  readonly clock: Clock
  readonly logger: Logger
}

export class ReadPolls {
  readonly #with: Collaborators
  readonly #reads: FollowerReads
  /** By node, for its present connection. */
  readonly #peers = new Map<number, { readonly askedMs: number; knowsPolls: boolean }>()

  constructor(bootCounter: number, collaborators: Collaborators) {
    const { driver, lines, log } = collaborators
    this.#with = collaborators
    this.#reads = new FollowerReads(BigInt(bootCounter) << 32n, {
      status: () => (driver.isRunning ? driver.status : undefined),
      log,
      askCore: () => driver.readIndex(),
      canPoll: (node) => this.#canPoll(node),
      trustedPeers: () => lines.trustedPeers(),
      send: (node, message) => lines.sendPoll(node, encode(pollMessage, message)),
      timers: processTimers,
    })
  }

  serve(): void {
    this.#with.sync.handle(METHOD, async () => NOTHING)
    // Raft's lines report no change when one connection replaces another.
    this.#with.peers.onConnection((node) => this.#peers.delete(node))
  }

  /** As `Driver.readIndex`. */
  readIndex(): Promise<number> {
    return this.#reads.readIndex()
  }

  receive(from: number, bytes: Uint8Array): void {
    let message: PollMessage
    try {
      message = decode(pollMessage, bytes)
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      return this.#with.lines.blame(from)
    }
    this.#reads.receive(from, message)
  }

  /** If that is not known, it asks the peer for the sake of later reads. */
  #canPoll(node: number): boolean {
    const { clock, logger, sync } = this.#with
    const known = this.#peers.get(node)
    if (known?.knowsPolls) return true
    if (known !== undefined && clock.monotonicMs() < known.askedMs + ASK_AGAIN_MS) return false
    const peer = { askedMs: clock.monotonicMs(), knowsPolls: false }
    this.#peers.set(node, peer)
    sync.request(node, METHOD, NOTHING, { maxBytes: 0 }).then(
      () => {
        peer.knowsPolls = true
      },
      (error: unknown) => logger.debug({ node, code: errorCode(error) }, 'a peer takes no polls'),
    )
    return false
  }
}

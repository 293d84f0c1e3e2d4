/** Hides each connection from consensus until a check has admitted its peer. */
import type { RaftProtocol } from '../../p2p/raft-protocol.ts'

export type RaftConnections = Pick<
  RaftProtocol,
  'send' | 'queuedAppends' | 'onMessage' | 'onArriving' | 'onPeerChange' | 'reachable' | 'report'
>
type MessageHandler = Parameters<RaftProtocol['onMessage']>[0]
type ChangeHandler = Parameters<RaftProtocol['onPeerChange']>[0]

/** What is kept of a peer's messages while its check runs. Raft sends the rest again. */
const WAITING = { messagesMax: 256, bytesMax: 4 * 1024 * 1024 } as const

interface Peer {
  readonly closed: AbortController
  readonly waiting: Parameters<MessageHandler>[]
  bytes: number
  isAdmitted: boolean
}

export class GatedRaft implements RaftConnections {
  readonly #raft: RaftConnections
  readonly #peers = new Map<number, Peer>()
  readonly #onChange: ChangeHandler[] = []
  #onMessage: MessageHandler | undefined

  /** `admits` runs for each new connection. Its signal aborts when that connection ends. */
  constructor(
    raft: RaftConnections,
    admits: (node: number, closed: AbortSignal) => Promise<boolean>,
    failed: (error: unknown) => void,
  ) {
    this.#raft = raft
    raft.onMessage((...message) => this.#receive(message))
    raft.onPeerChange((node, connected) => {
      const peer = this.#peer(node)
      if (connected) {
        admits(node, peer.closed.signal)
          .then((isAdmitted) => isAdmitted && !peer.closed.signal.aborted && this.#open(node, peer))
          .catch(failed)
        return
      }
      peer.closed.abort()
      this.#peers.delete(node)
      if (peer.isAdmitted) for (const handler of this.#onChange) handler(node, false)
    })
  }

  send(...message: Parameters<RaftProtocol['send']>): boolean {
    return this.#isAdmitted(message[0]) && this.#raft.send(...message)
  }

  reachable(): number[] {
    return this.#raft.reachable().filter((node) => this.#isAdmitted(node))
  }

  queuedAppends(node: number): number {
    return this.#raft.queuedAppends(node)
  }

  report(...fault: Parameters<RaftProtocol['report']>): void {
    this.#raft.report(...fault)
  }

  onMessage(handler: MessageHandler): void {
    this.#onMessage = handler
  }

  onArriving(handler: (from: number) => void): void {
    this.#raft.onArriving((from) => {
      if (this.#isAdmitted(from)) handler(from)
    })
  }

  onPeerChange(handler: ChangeHandler): void {
    this.#onChange.push(handler)
  }

  #isAdmitted(node: number): boolean {
    return this.#peers.get(node)?.isAdmitted === true
  }

  #peer(node: number): Peer {
    if (!this.#peers.has(node)) {
      const closed = new AbortController()
      this.#peers.set(node, { closed, waiting: [], bytes: 0, isAdmitted: false })
    }
    return this.#peers.get(node)!
  }

  #receive(message: Parameters<MessageHandler>): void {
    const [from, , frame] = message
    const peer = this.#peer(from)
    if (peer.isAdmitted) return this.#onMessage?.(...message)
    peer.bytes += frame.length
    if (peer.waiting.length < WAITING.messagesMax && peer.bytes <= WAITING.bytesMax)
      peer.waiting.push(message)
  }

  #open(node: number, peer: Peer): void {
    peer.isAdmitted = true
    for (const handler of this.#onChange) handler(node, true)
    for (const message of peer.waiting.splice(0)) this.#onMessage?.(...message)
  }
}

import { SteleError } from '../primitives/error.ts'

/** Codes of the network: what each means and what to do next. docs/errors.md is generated from this table. */
export const P2P_ERRORS = {
  P2P_LISTEN_FAILED: 'The node cannot listen on an address of `p2p.listen`; the message names it and the cause. If the port is taken, find the process with `ss -ltnp` and stop it.',
  P2P_GUARD_MISSING: 'The installed @libp2p/yamux does not work with the limit on frame sizes, so the node does not start. Install the version that package.json names.',
  P2P_ADDRESS_INVALID: 'An address is not a TCP multiaddress such as /ip4/10.0.0.5/tcp/7001 or /dns4/node.example.org/tcp/7001.',
  P2P_KEY_INVALID: 'The transport secret must be an Ed25519 seed of 32 bytes.',
  P2P_ROSTER_INVALID: 'The list of nodes has duplicates. Node ids and transport keys must be distinct.',
  P2P_NOT_STARTED: 'The network is not started, or is stopping.',
  P2P_UNREACHABLE: 'There is no connection to this peer. The node keeps reconnecting; ask another peer meanwhile.',
  P2P_TIMED_OUT: 'The peer did not respond in time. Ask another peer.',
  P2P_ABORTED: 'The caller cancelled the request.',
  P2P_CONNECTION_LOST: 'The connection closed before the response was complete. Retry, or ask another peer.',
  P2P_BUSY: 'The peer has too many open requests from this node. Retry shortly.',
  P2P_METHOD_UNKNOWN: 'The peer does not know this request. It may run an older version.',
  P2P_REMOTE_REFUSED: 'The peer refused the request. See its error code in the details.',
  P2P_REMOTE_FAILED: 'The peer failed while handling the request. Ask another peer.',
  P2P_ANSWER_TOO_LARGE: 'The response exceeded the caller\'s size limit and was cut off.',
  P2P_MESSAGE_TOO_LARGE: 'An outgoing message exceeds its channel\'s size limit. Send smaller batches.',
  P2P_FRAME_TOO_LARGE: 'A peer announced a frame larger than its channel allows. The stream was reset.',
  P2P_FRAME_VERSION: 'A peer sent a frame of an unsupported version. Check that all nodes run compatible versions.',
  P2P_FRAME_GARBLED: 'A peer sent a frame that cannot be decoded. The stream was reset.',
  P2P_WRONG_CHAIN: 'A peer belongs to another chain. Compare the genesis files of both nodes.',
  P2P_WRONG_NODE: 'A peer claimed a node id that does not match its transport key, or meant to reach a different node.',
  P2P_GOSSIP_REJECTED: 'A peer relayed or forwarded a message that is invalid for its topic.',
  P2P_GOSSIP_FLOOD: 'A peer relays messages faster than they can be checked. The excess is dropped.',
  P2P_ANSWER_WRONG: 'A peer\'s response does not match its digest or proof. The node penalizes that peer and asks another.',
  P2P_STATEMENT_REJECTED: 'A peer sent or relayed an invalid attestation or vote. The node penalizes that peer.',
  P2P_REQUEST_FLOOD: 'A peer exceeds its request rate limit. The excess is refused.',
} as const
export type P2pErrorCode = keyof typeof P2P_ERRORS

export function p2pError(code: P2pErrorCode, message: string, details: Readonly<Record<string, unknown>> = {}, cause?: unknown, retryable = false): SteleError {
  return new SteleError({ code, message, details, cause, retryable })
}

/** What follows from a fault: nothing, a mark against the peer, or the end of its connection and a ban. */
export type FaultAction = 'ignore' | 'reject' | 'disconnect'

/** A remote did wrong. The action is decided where the fault is seen; whoever holds the peer carries it out. */
export class PeerFault extends SteleError {
  readonly action: FaultAction

  constructor(code: P2pErrorCode, action: FaultAction, message: string, details: Readonly<Record<string, unknown>> = {}) {
    super({ code, message, details })
    this.name = 'PeerFault'
    this.action = action
  }
}

/** What to reset a stream or connection with: libp2p wants an error for every abrupt close. */
export function closeReason(text: string): Error {
  const error = new Error(text)
  error.name = 'AbortError'
  return error
}

/** Explains why the node could not listen for its peers. */
import type { SteleError } from '../primitives/error.ts'
import { p2pError } from './errors.ts'

const CAUSES: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another process uses the port',
  EADDRNOTAVAIL: 'this machine has no such address',
  EACCES: 'this user may not open the port',
}

/** libp2p gives the failed address and the system's error code only in the text of its error. */
export function listenError(listen: readonly string[], cause: unknown): SteleError {
  const text = cause instanceof Error ? cause.message : String(cause)
  const [, address = listen.join(' '), said = text] = /^ +(\/\S+): (.*)$/m.exec(text) ?? []
  const reason = /\bE[A-Z_]{3,}\b/.exec(said)?.[0] ?? 'unknown'
  const message = `cannot listen for peers on ${address}: ${CAUSES[reason] ?? said}`
  return p2pError('P2P_LISTEN_FAILED', message, { address, reason, listen }, cause)
}

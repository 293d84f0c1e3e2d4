import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { BLOB_LIMITS, blobId, blobIdOfHashes, chunkCount, chunkHash } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { decodeAnswer, encodeRequest } from './messages.ts'
import type { VaultAnswer, VaultRequest } from './messages.ts'
import type { MailboxAddress } from '../mailbox/mailbox.ts'
import type { ReplicationOptions } from '../options.ts'
import type { VaultNode, VaultPeers } from '../ports.ts'

export type Answer<K extends VaultAnswer['kind']> = Extract<VaultAnswer, { readonly kind: K }>['value']

/** One request at a time to one vault, its answer checked as far as it can be: what comes from a peer is proved, not believed. */
export class VaultPeerClient {
  readonly #peers: VaultPeers
  readonly #timeoutMs: number
  readonly #patienceMs: number
  /** Place of each node among those that `anyNode` asks, lowest first; 0 for who was never asked. */
  readonly #turns = new Map<number, number>()
  #turn = 0

  constructor(options: Pick<ReplicationOptions, 'requestTimeoutMs' | 'patienceMs'>, peers: VaultPeers) {
    this.#peers = peers
    this.#timeoutMs = options.requestTimeoutMs
    this.#patienceMs = options.patienceMs
  }

  nodes(): readonly VaultNode[] { return this.#peers.nodes() }

  /** The answer of the expected kind. `VAULT_PEER_REFUSED` with the peer's code, `VAULT_MESSAGE_INVALID` for another kind. */
  async ask<K extends VaultAnswer['kind']>(node: number, request: VaultRequest, expected: K, signal?: AbortSignal): Promise<Answer<K>> {
    const timeout = AbortSignal.timeout(this.#timeoutMs)
    const answer = decodeAnswer(await this.#peers.request(node, encodeRequest(request), signal === undefined ? timeout : AbortSignal.any([signal, timeout])))
    if (answer.kind === 'refused') {
      throw new SteleError({ code: 'VAULT_PEER_REFUSED', message: 'another vault refused', details: { node, request: request.kind, code: answer.value.code } })
    }
    if (answer.kind !== expected) throw mismatch(node, request.kind)
    return answer.value as Answer<K>
  }

  /** Size and chunk hashes of a blob, proved by its id. */
  async hashes(node: number, blob: Uint8Array, signal?: AbortSignal): Promise<{ readonly ref: BlobRef; readonly hashes: readonly Uint8Array[] }> {
    const { size, hashes } = await this.ask(node, { kind: 'hashes', value: { blob } }, 'hashes', signal)
    if (hashes.length !== chunkCount(size) || !equalBytes(blobIdOfHashes(hashes, size), blob)) throw mismatch(node, 'hashes')
    return { ref: { blob, size }, hashes }
  }

  /** A chunk, proved by its hash. */
  async read(node: number, blob: Uint8Array, index: number, expectedHash: Uint8Array, signal?: AbortSignal): Promise<Uint8Array> {
    const { bytes } = await this.ask(node, { kind: 'read', value: { blob, index } }, 'chunk', signal)
    if (bytes.length > BLOB_LIMITS.chunkBytes || !equalBytes(chunkHash(bytes), expectedHash)) throw mismatch(node, 'read')
    return bytes
  }

  /** A blob of one chunk, proved by its id, so that its hashes need no request. */
  async readSmall(node: number, blob: Uint8Array, signal?: AbortSignal): Promise<Uint8Array> {
    const { bytes } = await this.ask(node, { kind: 'read', value: { blob, index: 0 } }, 'chunk', signal)
    if (!equalBytes(blobId(chunkHash(bytes), BigInt(bytes.length)), blob)) throw mismatch(node, 'read')
    return bytes
  }

  /** `anyNode` asks this member first from now on, unless it was late last time. */
  prefer(wanted: number): void {
    for (const { node, member } of this.nodes()) if (member === wanted && (this.#turns.get(node) ?? 0) <= 0) this.#turns.set(node, -++this.#turn)
  }

  async collect(node: number, { request, section, kind }: MailboxAddress, signal?: AbortSignal): Promise<Answer<'entry'>> {
    return this.ask(node, { kind: 'collect', value: { request, section, kind } }, 'entry', signal)
  }

  /**
   * Tries `task` on the nodes until one succeeds: in turn, but past one that lets it wait the next is tried too, never more than two at once, as they share the link. `task` gets a signal that ends who is no longer needed.
   * Throws `code` with every node's reason when none did, or `VAULT_UNAVAILABLE` if a node's object store is down; an abort of `signal` passes through.
   */
  async anyNode<T>(code: 'VAULT_NOT_FOUND' | 'VAULT_UNREPAIRED', blob: Uint8Array, task: (node: number, signal: AbortSignal) => Promise<T>, signal?: AbortSignal): Promise<T> {
    const failures: Record<number, string> = {}
    const found = Promise.withResolvers<T>()
    const enough = new AbortController()
    const limits = AbortSignal.any([enough.signal, ...(signal === undefined ? [] : [signal])])
    const nodes = this.nodes().map(({ node }) => node).sort((a, b) => (this.#turns.get(a) ?? 0) - (this.#turns.get(b) ?? 0))
    let lanes = 0
    const lane = async (): Promise<void> => {
      lanes++
      for (let node = nodes.shift(); node !== undefined; node = nodes.shift()) {
        const outcome = await this.#inTime(node, task(node, limits), () => { if (lanes < 2) void lane() })
        if ('value' in outcome) return found.resolve(outcome.value)
        if (limits.aborted) return found.reject(limits.reason)
        failures[node] = reasonOf(outcome.error)
      }
      if (--lanes === 0) found.reject(new SteleError({ code: Object.values(failures).includes('VAULT_UNAVAILABLE') ? 'VAULT_UNAVAILABLE' : code, message: 'no other vault could give the blob', details: { blob: toHex(blob), failures }, retryable: true }))
    }
    void lane()
    return found.promise.finally(() => { enough.abort() })
  }

  /** Who answers in time is asked first from now on, who lets us wait last. */
  async #inTime<T>(node: number, answer: Promise<T>, onLate: () => void): Promise<{ readonly value: T } | { readonly error: unknown }> {
    let isLate = false
    const timer = setTimeout(() => {
      isLate = true
      this.#turns.set(node, ++this.#turn)
      onLate()
    }, this.#patienceMs)
    try {
      const value = await answer
      if (!isLate) this.#turns.set(node, -++this.#turn)
      return { value }
    } catch (error) {
      return { error }
    } finally {
      clearTimeout(timer)
    }
  }
}

/** A short reason for a failure at a peer: its own code when it gave one, else ours, else the name of the error. */
export function reasonOf(error: unknown): string {
  if (error instanceof SteleError) return typeof error.details['code'] === 'string' ? error.details['code'] : error.code
  return error instanceof Error ? error.name : 'unknown'
}

function mismatch(node: number, request: string): SteleError {
  return new SteleError({ code: 'VAULT_MESSAGE_INVALID', message: 'the answer does not fit the question', details: { node, request } })
}

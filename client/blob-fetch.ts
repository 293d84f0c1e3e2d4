import { equalBytes, toHex } from '../primitives/bytes.ts'
import { errorCode } from '../primitives/error.ts'
import { BLOB_LIMITS, blobIdOfHashes, chunkCount, chunkHash, chunkLength } from '../privacy/blob.ts'
import type { OpenedSection } from '../privacy/decrypt-section.ts'
import type { SectionCommitment } from '../privacy/section-format.ts'
import { withTransport, type Client, type SignedOptions } from './create-client.ts'
import { clientError, isRetryable } from './errors.ts'
import { bytesOf } from './hex.ts'
import { unlessSilent } from './transports/silence.ts'
import type { Transport } from './transports/transport.ts'

/** A section as the ledger names it. */
export type StoredSection = SectionCommitment

/**
 * Leaf hashes of a blob's chunks, checked against the blob id on the ledger. A blob of one chunk needs no list: the chunk's own hash is it, and
 * `fetchChunks` takes it from there. Asks one node after the other. Throws `CLIENT_CHUNK_UNAVAILABLE`.
 */
export async function fetchChunkHashes(client: Client, { blob, size }: StoredSection, signed: SignedOptions): Promise<Uint8Array[]> {
  const count = chunkCount(size)
  if (count === 0) throw clientError('CLIENT_RESPONSE_INVALID', { details: { field: 'size', rule: 'no blob has this size', size: String(size) } })
  return fromSomeNode(client, [...client.transport.nodes()], { blob: toHex(blob) }, signed, async (node, options) => {
    const hashes = count === 1 ? [chunkHash(await getChunk(node, { blob, size }, 0, options))] : await askForHashes(node, blob, count, options)
    if (!equalBytes(blobIdOfHashes(hashes, size), blob)) throw clientError('CLIENT_CHUNK_UNAVAILABLE', { details: { blob: toHex(blob), node: node.transport.name, rule: 'the hashes must give the blob id' } })
    return hashes
  })
}

/** Ciphertext chunks in order, each one matching the section; a node that sends wrong or no bytes is passed over for that chunk. */
export async function* fetchChunks(client: Client, stored: StoredSection, opened: Pick<OpenedSection, 'chunkCount' | 'decryptChunk'>, signed: SignedOptions): AsyncGenerator<Uint8Array> {
  const nodes = [...client.transport.nodes()]
  for (let index = 0; index < opened.chunkCount; index++) {
    yield await fromSomeNode(client, nodes, { blob: toHex(stored.blob), index }, signed, async (node, options) => {
      const chunk = await getChunk(node, stored, index, options)
      await opened.decryptChunk(index, chunk) // Throws for bytes that are not the committed ones, so that the next node is asked.
      return chunk
    })
  }
}

async function askForHashes(node: Client, blob: Uint8Array, count: number, signed: SignedOptions): Promise<Uint8Array[]> {
  const joined = bytesOf('hashes', (await node.callSigned('vault_hashes', { blob: toHex(blob) }, signed)).hashes, 32 * count)
  return Array.from({ length: count }, (_, i) => joined.slice(32 * i, 32 * (i + 1)))
}

async function getChunk(node: Client, { blob, size }: Pick<StoredSection, 'blob' | 'size'>, index: number, { account, ...options }: SignedOptions): Promise<Uint8Array> {
  const path = `/vault/${toHex(blob)}/${index}`
  const headers = (): Readonly<Record<string, string>> => node.signedHeaders(`GET ${path}`, {}, account)
  const bytesMax = Math.min(BLOB_LIMITS.chunkBytes, chunkLength(size, index))
  return node.transport.bytes({ verb: 'GET', path, headers, bytesMax }, options)
}

/**
 * The first node's answer that holds; when none does, `CLIENT_CHUNK_UNAVAILABLE` with the last failure as its cause. A node that is away is waited for only after all have been asked, and the one that answers moves to the
 * front of `nodes`: one that is lost during a download would otherwise cost its time again for every chunk.
 */
async function fromSomeNode<T>(client: Client, nodes: Transport[], details: Readonly<Record<string, unknown>>, signed: SignedOptions, ask: (node: Client, options: SignedOptions) => Promise<T>): Promise<T> {
  let cause: unknown
  let left = [...nodes]
  for (const patience of [{ retries: 0 }, {}]) {
    const away: Transport[] = []
    for (const transport of left) {
      try {
        const asked = ask(withTransport(client, transport), { ...signed, ...patience })
        const answer = await (patience.retries === 0 ? unlessSilent(client.transport, transport, asked) : asked)
        nodes.unshift(...nodes.splice(nodes.indexOf(transport), 1))
        return answer
      } catch (error) {
        if (signed.signal?.aborted === true) throw error
        cause = error
        // A node that finds no copy has asked all the others, and is not away.
        if (isRetryable(error) && errorCode(error) !== 'VAULT_NOT_FOUND') away.push(transport)
      }
    }
    left = away
  }
  throw clientError('CLIENT_CHUNK_UNAVAILABLE', { retryable: true, details, cause })
}

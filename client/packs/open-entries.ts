/** Turns a permit for packed entries into plaintext, every byte checked against the decision. */
import { maybeFromBase64, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { collectBytes, openSection } from '../../privacy/decrypt-section.ts'
import { filePlace, openEntry, verifyServedPack } from '../../privacy/packs/pack-format.ts'
import type { EntryBody, ServedEntry } from '../../privacy/packs/pack-format.ts'
import { fetchChunkHashes, fetchChunks } from '../blob-fetch.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError, isRetryable } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { beginningWith } from '../node-order.ts'
import { sleep } from '../platform.ts'
import { ShareCollection } from './collect-keys.ts'
import type { Permit, ShareFault } from './collect-keys.ts'

export const OPEN_DEFAULTS = { waitMs: 10_000, pauseMs: 250 } as const

/** One decrypted entry. */
export interface OpenedEntry {
  readonly record: Uint8Array
  readonly version: number
  readonly pack: Uint8Array
  readonly slot: number
  /** The key of the part that was opened. */
  readonly key: Uint8Array
  readonly descriptor: Uint8Array
  /** Absent if only descriptors were asked for. Use `entryContent`. */
  readonly body?: EntryBody
}

export interface OpenOptions extends SignedOptions {
  /** How long to keep trying while too few members answer, in ms. */
  readonly keyWaitMs?: number
}

/** Throws `CLIENT_SHARES_TOO_FEW`, `RELEASE_REFUSED` if the permit no longer holds, and PACK_*. */
export async function openEntries(
  client: Client,
  permit: Permit,
  { keyWaitMs = OPEN_DEFAULTS.waitMs, ...signed }: OpenOptions = {},
): Promise<{ readonly entries: OpenedEntry[]; readonly faults: ShareFault[] }> {
  const { opened, part } = permit
  if (opened.packs.length === 0) return { entries: [], faults: [] }
  const shares = new ShareCollection(permit)
  // When one half fails for good, the other stops too.
  const failed = new AbortController()
  const options = {
    ...signed,
    signal: AbortSignal.any([failed.signal, ...(signed.signal ? [signed.signal] : [])]),
  }
  const [keys, served] = await Promise.all([
    atAnyNode(client, keyWaitMs, options.signal, (node) => shares.collect(node, options)),
    atAnyNode(client, keyWaitMs, options.signal, (node) => fetchServed(node, permit, options)),
  ]).catch((error: unknown) => {
    failed.abort(error)
    throw error
  })
  const entries = opened.packs.flatMap(({ pack, slots }, p) =>
    served[p]!.map((entry, i): OpenedEntry => {
      const key = keys[p]![i]!
      const { record, version } = entry
      return { record, version, pack, slot: slots[i]!, key, ...openEntry(pack, entry, part, key) }
    }),
  )
  return { entries, faults: shares.faults }
}

/** The records and versions that a permit opened. It needs no key. */
export async function listEntries(
  client: Client,
  permit: Permit,
  { keyWaitMs = OPEN_DEFAULTS.waitMs, ...signed }: OpenOptions = {},
): Promise<Pick<OpenedEntry, 'record' | 'version'>[]> {
  const signal = signed.signal ?? new AbortController().signal
  const ask = (node: Client): ReturnType<typeof fetchServed> => fetchServed(node, permit, signed)
  return (await atAnyNode(client, keyWaitMs, signal, ask)).flat()
}

async function fetchServed(
  client: Client,
  { opened, part }: Permit,
  signed: SignedOptions,
): Promise<(readonly ServedEntry[])[]> {
  const request = toHex(opened.request)
  const served: (readonly ServedEntry[])[] = []
  while (served.length < opened.packs.length) {
    const packs = await fetchPacks(client, { request, from: served.length }, signed)
    if (packs.length === 0 || served.length + packs.length > opened.packs.length) {
      throw clientError('CLIENT_RESPONSE_INVALID', {
        details: { field: 'packs', rule: 'must be those of the decision' },
      })
    }
    for (const bytes of packs)
      served.push(verifyServedPack(opened.packs[served.length]!, part, bytes))
  }
  return served
}

async function fetchPacks(
  client: Client,
  params: { readonly request: string; readonly from: number },
  signed: SignedOptions,
): Promise<Uint8Array[]> {
  try {
    const { packs } = await client.callSigned(
      'chart_entries',
      { ...params, encoding: 'base64' },
      signed,
    )
    return packs.map((text) => {
      const bytes = typeof text === 'string' ? maybeFromBase64(text) : undefined
      if (bytes !== undefined) return bytes
      throw clientError('CLIENT_RESPONSE_INVALID', {
        details: { field: 'packs', rule: 'must be base64' },
      })
    })
  } catch (error) {
    // An older node knows only hex.
    if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
    const { packs } = await client.callSigned('chart_entries', params, signed)
    return packs.map((hex) => bytesOf('packs', hex))
  }
}

/**
 * A node may be faulty, so each gets a turn. The rounds go on until `waitMs` has passed, or until
 * a round has only final errors. A refusal is preferred as the error, because it names the cause.
 */
async function atAnyNode<T>(
  client: Client,
  waitMs: number,
  signal: AbortSignal,
  ask: (node: Client) => Promise<T>,
): Promise<T> {
  const nodes = client.transport.nodes()
  const deadline = client.nowMs() + waitMs
  for (;;) {
    const errors: unknown[] = []
    for (let turn = 0; turn < nodes.length; turn++) {
      try {
        return await ask(turn === 0 ? client : beginningWith(client, nodes, turn))
      } catch (error) {
        if (signal.aborted || !(error instanceof SteleError)) throw error
        errors.push(error)
      }
    }
    if (!errors.some(isRetryable) || client.nowMs() >= deadline) {
      throw errors.find((error) => errorCode(error) === 'RELEASE_REFUSED') ?? errors[0]
    }
    await sleep(OPEN_DEFAULTS.pauseMs, signal)
  }
}

/** The content of an entry whose body was opened. A large one is downloaded now. */
export function entryContent(
  client: Client,
  entry: OpenedEntry,
  bytesMax: number,
  signed: SignedOptions = {},
): Promise<Uint8Array> {
  return collectBytes(entryStream(client, entry, signed), bytesMax)
}

/** The same content in verified pieces of at most 1 MiB. */
export async function* entryStream(
  client: Client,
  { pack, slot, body }: OpenedEntry,
  signed: SignedOptions = {},
): AsyncGenerator<Uint8Array> {
  if (body === undefined) {
    throw clientError('CLIENT_CALL_INVALID', {
      details: { path: 'entry', rule: 'must have been opened with its body' },
    })
  }
  if (body.content.kind === 'inline') return yield body.content.value
  const file = body.content.value
  const hashes = await fetchChunkHashes(client, file, signed)
  const section = await openSection(filePlace(pack, slot), file, file.key, hashes)
  yield* section.decrypt(fetchChunks(client, file, section, signed))
}

import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { DecisionEvent } from '../../primitives/calls/index.ts'
import { section as sectionSchema } from '../../primitives/calls/records.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { sectionStateKey } from '../../primitives/state-key.ts'
import { collectBytes, openSection } from '../../privacy/decrypt-section.ts'
import { openSectionKey } from '../../privacy/seal.ts'
import type { SectionKey } from '../../privacy/section-format.ts'
import { fetchChunks, fetchChunkHashes, type StoredSection } from '../blob-fetch.ts'
import { withoutVisitOfDeath } from '../charts/death-stamp.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { beginningWith } from '../node-order.ts'
import { institutionChartOf as directoryOf, readInstitutionRecord as readDirectoryRecord } from '../packs/institution-record.ts'
import { entryContent } from '../packs/open-entries.ts'
import { sleep } from '../platform.ts'
import { unlessDown } from '../transports/outage.ts'
import { getStateProofs } from './get-state-proofs.ts'
import { openedOf, requestAccess, type AccessDecision, type AccessInput } from './request-access.ts'
import { openChartPage } from './request-chart.ts'
import type { ReadOptions, ReadSection } from '../packs/read-types.ts'

export type { ReadOptions, ReadSection } from '../packs/read-types.ts'

export const READ_DEFAULTS = { keyWaitMs: 30_000, keyPollMs: 150, keyPollMsMax: 2_000, plaintextBytesMax: 256 * 1024 * 1024 } as const

/**
 * Reads sections of a record: asks for access, waits for the final decision, takes the keys that the custodian sealed to this request alone, fetches ciphertext
 * from whichever nodes have it and decrypts. Throws `CLIENT_ACCESS_DENIED` (the request stands in the audit trail), `CLIENT_KEY_NOT_RELEASED`,
 * `CLIENT_CHUNK_UNAVAILABLE`, SECTION_*, PROOF_*, CERTIFICATE_*, and what waiting throws.
 */
export async function readRecord(client: Client, input: AccessInput, options: ReadOptions = {}): Promise<{ readonly access: AccessDecision; readonly sections: readonly ReadSection[] }> {
  const directory = directoryOf(client.chain, input.record)
  if (directory !== undefined) return readDirectoryRecord(client, { ...input, subject: directory }, { ...options, plaintextBytesMax: options.plaintextBytesMax ?? READ_DEFAULTS.plaintextBytesMax })
  const access = await requestAccess(client, input, options)
  return { access, sections: await readPermitted(client, access, options) }
}

/** The second half of `readRecord`, for a decision that is already there; may be repeated until the permit ends. */
export async function readPermitted(client: Client, access: AccessDecision, options: ReadOptions = {}): Promise<readonly ReadSection[]> {
  const sections = await openPermitted(client, access, options)
  return sections.map((each) => ({ ...each, plaintext: withoutVisitOfDeath(each.plaintext) }))
}

async function openPermitted(client: Client, access: AccessDecision, options: ReadOptions): Promise<readonly ReadSection[]> {
  const { decision } = access
  if (decision.decision === 'deny') throw clientError('CLIENT_ACCESS_DENIED', { details: { request: toHex(access.request) } })
  const { account, signal, plaintextBytesMax = READ_DEFAULTS.plaintextBytesMax } = options
  const signed = { ...(account && { account }), ...(signal && { signal }) }
  const opened = openedOf(access.receipt)
  if (opened !== undefined) {
    const { entries: [entry] } = await openChartPage(client, { ...access, opened }, { ...signed, ...(options.keyWaitMs !== undefined && { keyWaitMs: options.keyWaitMs }) })
    return Promise.all(decision.sections.map(async (section) => ({ section, plaintext: section === 0 ? entry!.descriptor : await entryContent(client, entry!, plaintextBytesMax, signed) })))
  }
  const onLedger = await provenSections(client, decision, signed)
  const sections: ReadSection[] = []
  for (const section of decision.sections) {
    const stored = onLedger.get(section)!
    const hashes = await fetchChunkHashes(client, stored, signed)
    const opened = await unlessDown(client.transport, 'shares', options, (watched) => waitForKey(client, access, section, (key) => openSection({ record: decision.record, version: decision.version, section }, stored, key, hashes), watched))
    const plaintext = await collectBytes(opened.decrypt(fetchChunks(client, stored, opened, signed)), plaintextBytesMax)
    sections.push({ section, plaintext })
  }
  return sections
}

/**
 * What the ledger says of the permitted sections, by number. Proven, because a sealed key vouches for nothing: anybody who has seen the decision can seal one to the reader, and a node that also chose the
 * commitment could show a record of its own making.
 */
export async function provenSections(client: Client, { record, version, sections }: DecisionEvent, signed: SignedOptions): Promise<ReadonlyMap<number, StoredSection>> {
  const numbers = new Map(sections.map((number) => [toHex(sectionStateKey(record, version, number)), number]))
  const found = new Map<number, StoredSection>()
  await getStateProofs(client, [...numbers.keys()].map(fromHex), (key, value) => {
    // A permit is final before it is used, and it stands on this row, so a node that proves its absence is behind.
    if (value === undefined) throw clientError('CLIENT_RESPONSE_INVALID', { retryable: true, details: { field: 'proof', rule: 'must show the permitted section' } })
    found.set(numbers.get(toHex(key))!, decode(sectionSchema, value))
  }, signed)
  return found
}

/**
 * Polls the mailbox until a key is there that opens the section. Any node will do: members bring entries to each other, and a node without one asks the rest, of which any may hand over
 * anything. So what does not open is as good as nothing; at the end its error tells that something came. A node may also hand out a false key, or none, for ever: then the next one is asked.
 */
async function waitForKey<T>(client: Client, { request, decision, readerKeys }: AccessDecision, section: number, openWith: (key: SectionKey) => Promise<T>, { account, signal, keyWaitMs = READ_DEFAULTS.keyWaitMs }: ReadOptions): Promise<T> {
  const { record, version, readerKey } = decision
  const context = { chain: client.chain.id, request, record, version, section, readerKey }
  const deadline = Math.min(client.nowMs() + keyWaitMs, Number(decision.until))
  let pause: number = READ_DEFAULTS.keyPollMs
  let unopened: unknown
  const nodes = client.transport.nodes()
  let teller = client
  for (let turn = 1; ; turn++) {
    try {
      const entry = await teller.callSigned('vault_mailbox_get', { request: toHex(request), section, kind: 'key' }, { ...(account && { account }), ...(signal && { signal }) })
      return await openWith(await openSectionKey(readerKeys.secretKey, context, bytesOf('sealed', entry.sealed)))
    } catch (error) {
      if (isNoKey(error)) unopened = error
      else if (!isNotYet(error)) throw error
    }
    if (client.nowMs() >= deadline) throw unopened ?? clientError('CLIENT_KEY_NOT_RELEASED', { details: { request: toHex(request), section } })
    await sleep(pause, signal)
    if (unopened !== undefined || pause === READ_DEFAULTS.keyPollMsMax) teller = beginningWith(client, nodes, turn)
    pause = Math.min(pause * 1.5, READ_DEFAULTS.keyPollMsMax)
  }
}

/** What came is not sealed to this reader, holds no key, or one that does not fit the section. */
function isNoKey(error: unknown): boolean {
  const code = errorCode(error)
  return code === 'SEAL_OPEN_FAILED' || code === 'SECTION_COMMITMENT_MISMATCH' || code?.startsWith('CODEC_') === true
}

/** Reasons of a refusal that pass by themselves: the node that serves the key is a moment behind, or too few members answered it, as happens around the loss of one. */
const PASSING = new Set<unknown>(['RELEASE_NOT_FINAL', 'RELEASE_TOO_FEW_HEADS', 'RELEASE_HEAD_NOT_REACHED'])

/** Nothing waits yet, or it may not be served yet. A permit that is over is refused for good. */
function isNotYet(error: unknown): boolean {
  const code = errorCode(error)
  if (code === 'RELEASE_REFUSED') return error instanceof SteleError && PASSING.has(error.details['reason'])
  return code === 'RPC_NOT_FOUND' || code === 'MAILBOX_NOT_FOUND'
}

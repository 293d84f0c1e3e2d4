/**
 * Keeps what the tags of an account's refusals mean, in an encrypted note at the nodes, so that the
 * refusals can be made again under another tag key
 * (docs/reference/spec/consent.md#carrying-refusals-over). The key follows from the chart's
 * fingerprint key, which the custodian keeps when it destroys the tag key.
 */
import { concatBytes, equalBytes, fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { conditionsOf } from '../../primitives/calls/directives/directives.ts'
import type { DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import { KEYS_PER_ROLE_MAX } from '../../primitives/calls/identity.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { CARRYING_PROTOCOL } from '../../primitives/protocol.ts'
import { fingerprintKeyOf } from '../../privacy/fingerprint-key.ts'
import { NOTE_COPY_BYTES, patientNote, signNote } from '../../privacy/patient-note.ts'
import { TAG_KINDS, type TagDictionary, type TagMeaning } from '../../privacy/tags.ts'
import { aesGcmDecrypt, aesGcmEncrypt, importAesKey } from '../../privacy/web-crypto.ts'
import { GCM_NONCE_BYTES, GCM_TAG_BYTES } from '../../privacy/web-crypto.ts'
import type { ListedDirective } from '../actions/directives.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { DATE_KINDS, guessDataPeriod } from '../fhir-consent/data-period.ts'
import { withCommonMeanings } from '../fhir-consent/export-conditions.ts'
import { webRandom } from '../platform.ts'
import { dateCondition, isAboutDates } from './data-choices.ts'
import type { PatientAccount } from './stored.ts'

/** By tag, in hex. */
export type Meanings = ReadonlyMap<string, TagMeaning>

const LABEL = utf8Bytes('stele/meanings/v1')
const OVERHEAD_BYTES = GCM_NONCE_BYTES + GCM_TAG_BYTES
/** A tag key finds these again by trial, so a wallet need not list them. */
const FOUND_BY_TRIAL: readonly string[] = ['type', 'topic', ...DATE_KINDS]

export const tagsOfTerms = ({ rules }: DirectiveTerms): Uint8Array[] =>
  rules.flatMap(conditionsOf).flatMap(({ tags, doubtful }) => [...tags, ...doubtful])

/** Names the tags of `terms` that the dictionary knows, or that its key finds by trial. */
export function findMeanings(terms: DirectiveTerms, tags: TagDictionary): Meanings {
  const dates = new Map<string, TagMeaning>()
  const noteDate = (meaning: TagMeaning): Uint8Array => {
    const tag = tags.tagOf(meaning)
    dates.set(toHex(tag), meaning)
    return tag
  }
  for (const condition of terms.rules.flatMap(conditionsOf).filter(isAboutDates)) {
    const period = guessDataPeriod(condition, tags)
    if (period !== undefined) dateCondition(period, { ...tags, tagOf: noteDate })
  }
  const common = withCommonMeanings(tags)
  const found = new Map<string, TagMeaning>()
  for (const tag of tagsOfTerms(terms)) {
    const meaning = common.meaningOf(tag) ?? dates.get(toHex(tag))
    if (meaning !== undefined) found.set(toHex(tag), meaning)
  }
  return found
}

/**
 * The result fills whole parts of a note, so that its length does not tell a code. Meanings that do
 * not fit are left out, first those that the custodian finds by trial.
 */
export async function sealMeanings(
  fingerprintKey: Uint8Array,
  meanings: Meanings,
  bytesMax: number,
): Promise<Uint8Array> {
  const rank = ({ kind }: TagMeaning): number => FOUND_BY_TRIAL.indexOf(kind)
  const ranked = [...meanings].sort(([, a], [, b]) => rank(a) - rank(b))
  const lines: Uint8Array[] = []
  let length = OVERHEAD_BYTES
  for (const [tag, { kind, system, value }] of ranked) {
    const line = utf8Bytes(`${tag}\0${kind}\0${system}\0${value}\0`)
    if (length + line.length > bytesMax) continue
    lines.push(line)
    length += line.length
  }
  const padded = new Uint8Array(
    Math.ceil(length / NOTE_COPY_BYTES) * NOTE_COPY_BYTES - OVERHEAD_BYTES,
  )
  padded.set(concatBytes(...lines))
  const nonce = webRandom.bytes(GCM_NONCE_BYTES)
  const key = await importAesKey(hmacSha256(fingerprintKey, LABEL), 'encrypt')
  return concatBytes(nonce, await aesGcmEncrypt(key, nonce, LABEL, padded))
}

/** Bytes that do not open give no meanings. */
export async function openMeanings(
  fingerprintKey: Uint8Array,
  sealed: Uint8Array,
): Promise<Meanings> {
  const found = new Map<string, TagMeaning>()
  if (sealed.length < NOTE_COPY_BYTES) return found
  const key = await importAesKey(hmacSha256(fingerprintKey, LABEL), 'decrypt')
  const nonce = sealed.subarray(0, GCM_NONCE_BYTES)
  const opened = await aesGcmDecrypt(key, nonce, LABEL, sealed.subarray(GCM_NONCE_BYTES))
  const fields = new TextDecoder().decode(opened).split('\0')
  for (let at = 0; at + 4 < fields.length; at += 4) {
    const [tag = '', name, system = '', value = ''] = fields.slice(at, at + 4)
    const kind = TAG_KINDS.find((each) => each === name)
    if (kind !== undefined) found.set(tag, { kind, system, value })
  }
  return found
}

interface MeaningsNote {
  readonly meanings: Meanings
  /** 0 for the institution's note, and if there is none. The patient counts from 1. */
  readonly sequence: number
}

/** For the patient or her institution. Undefined before protocol 5, when a node may keep no such note. */
export async function fetchMeanings(
  client: Client,
  patient: Uint8Array,
  fingerprintKey: Uint8Array,
  options: SignedOptions,
): Promise<MeaningsNote | undefined> {
  const { protocol = 1 } = await client.call('node_info', {}, options)
  if (protocol < CARRYING_PROTOCOL) return undefined
  const { note } = await client.callSigned('note_meanings', { patient: toHex(patient) }, options)
  if (note === null) return { meanings: new Map(), sequence: 0 }
  const { copies, sequence } = decode(patientNote, fromHex(note)).body
  const sealed = concatBytes(...copies.map((each) => each.sealed))
  return { meanings: await openMeanings(fingerprintKey, sealed), sequence }
}

/** A note with the same or a higher number stays. Throws `NOTE_TOO_FEW_COPIES`. */
export async function sendMeanings(
  client: Client,
  patient: Uint8Array,
  fingerprintKey: Uint8Array,
  { meanings, sequence }: MeaningsNote,
  options: SignedOptions,
): Promise<void> {
  const sealed = await sealMeanings(fingerprintKey, meanings, KEYS_PER_ROLE_MAX * NOTE_COPY_BYTES)
  const copies = []
  for (let at = 0; at < sealed.length; at += NOTE_COPY_BYTES)
    copies.push({ key: patient, sealed: sealed.subarray(at, at + NOTE_COPY_BYTES) })
  const body = { account: patient, consent: patient, sequence, copies }
  const note = signNote(client.chain.id, body, client.signer(options.account).signer)
  await client.callSigned('note_put', { note: toHex(encode(patientNote, note)) }, options)
}

/**
 * Adds to the patient's own dictionary the meanings of her carried refusals. The dictionary computes
 * each tag itself, so an institution cannot give a tag a false name.
 */
export async function learnMeanings(
  client: Client,
  { patient, account, tags }: Omit<PatientAccount, 'member'>,
  directives: readonly Pick<ListedDirective, 'carried' | 'terms'>[],
): Promise<void> {
  const hasCarriedTags = directives.some(
    ({ carried, terms }) => carried && tagsOfTerms(terms).length > 0,
  )
  if (!hasCarriedTags || tags === undefined || !equalBytes(patient, account.id)) return
  const note = await fetchMeanings(client, patient, fingerprintKeyOf(tags), { account }).catch(
    (error: unknown) => {
      // A suspended account may not ask this, but must see its consents to stop them.
      if (errorCode(error) !== 'RPC_UNAUTHENTICATED') throw error
    },
  )
  for (const meaning of note?.meanings.values() ?? [])
    if (!FOUND_BY_TRIAL.includes(meaning.kind)) tags.add(meaning)
}

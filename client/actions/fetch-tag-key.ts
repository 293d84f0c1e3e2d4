/** Gets an account's tag key from its custodian, and finds out again what its tags mean. */
import { successorKey, successorRow } from '../../primitives/rows/audit-rows.ts'
import { toHex } from '../../primitives/bytes.ts'
import { conditionsOf } from '../../primitives/calls/directives/directives.ts'
import { memberRow } from '../../primitives/calls/membership.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import { poll } from '../../primitives/async/retry.ts'
import { isAnswerTo, openTagKey, tagKeyDelivery } from '../../privacy/tag-key-delivery.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import { withCanonicalCodes } from '../canonical-codes.ts'
import { provenAccount, signedOf } from '../charts/sources.ts'
import { RESOURCE_TYPE_SYSTEM } from '../consent-choices.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { learnMeanings } from '../directives/meanings.ts'
import { clientError } from '../errors.ts'
import { withCommonMeanings } from '../fhir-consent/export-conditions.ts'
import { bytesOf } from '../hex.ts'
import { listConsents } from './consent.ts'
import { listDirectives } from './directives.ts'
import { getStateProof } from './get-state-proof.ts'
import { readChart } from './read-chart.ts'

const WAIT = { defaultMs: 30_000, pauseMs: 500 } as const

export interface TagKeyOptions extends SignedOptions {
  /** A patient whom the signing account represents. Default: the signing account. */
  readonly subject?: Uint8Array
}

const TYPES = RESOURCE_TYPES.map((value): TagMeaning => ({
  kind: 'type',
  system: RESOURCE_TYPE_SYSTEM,
  value,
}))

/**
 * For the patient or a representative. The custodian must be running. The key must be signed by the
 * institution that keeps the chart, and must fit the tags of its records. Throws
 * `CLIENT_TAG_KEY_UNAVAILABLE`, `CLIENT_TAG_KEY_WRONG` and `RPC_NOT_FOUND`.
 */
export async function fetchTagKey(
  client: Client,
  { waitMs = WAIT.defaultMs, ...options }: TagKeyOptions & { readonly waitMs?: number } = {},
): Promise<Uint8Array> {
  const signed = signedOf(options)
  const { id: recipient, sealKeys } = client.signer(options.account)
  if (sealKeys === undefined) throw clientError('CLIENT_NO_ACCOUNT')
  const { subject = recipient } = options
  const request = { subject, recipient, sealKey: sealKeys.publicKey }
  const params = { subject: toHex(subject), sealKey: toHex(request.sealKey) }
  const unavailable = (reason: string, retryable: boolean): Error =>
    clientError('CLIENT_TAG_KEY_UNAVAILABLE', { details: { reason }, retryable })
  const deadline = client.nowMs() + waitMs
  const fresh = { ...params, consistency: 'linearizable' } as const
  const { delivery: hex } = await poll(() => client.callSigned('family_tagKey', fresh, signed), {
    until: ({ delivery }) => delivery !== null || client.nowMs() >= deadline,
    pauseMs: WAIT.pauseMs,
    signal: options.signal,
  })
  if (hex === null) throw unavailable('the custodian did not answer', true)
  const delivery = decode(tagKeyDelivery, bytesOf('delivery', hex))
  const operatorKey = await custodianKey(client, subject, signed)
  if (!isAnswerTo(client.chain.id, request, delivery, operatorKey))
    throw wrong("must be signed by the patient's institution")
  const tagKey = await openTagKey(client.chain.id, delivery, sealKeys.secretKey)
  if (tagKey === undefined) throw unavailable('the custodian has none', false)
  await checkAgainstRecords(client, subject, createTagDictionary(tagKey), signed)
  return tagKey
}

const wrong = (rule: string): Error => clientError('CLIENT_TAG_KEY_WRONG', { details: { rule } })

/** The proven operator key of the institution that enrolled the subject, or of its successor. */
async function custodianKey(
  client: Client,
  subject: Uint8Array,
  signed: SignedOptions,
): Promise<Uint8Array> {
  let { member } = await provenAccount(client, subject, signed)
  for (;;) {
    const { value } = await getStateProof(client, { key: successorKey(member) }, signed)
    if (value === undefined) break
    member = decode(successorRow, value)
  }
  const { value } = await getStateProof(client, { kind: 'member', id: member }, signed)
  if (value === undefined) throw wrong('must come from a member')
  return decode(memberRow, value).operatorKey
}

/** Under another key, a refusal would match no record and so refuse nothing. */
async function checkAgainstRecords(
  client: Client,
  subject: Uint8Array,
  tags: TagDictionary,
  signed: SignedOptions,
): Promise<void> {
  const { items } = await client
    .callSigned('record_list', { subject: toHex(subject) }, signed)
    .catch((error: unknown) => {
      // A representative whom a refusal names gets no list. Then the signature must do.
      if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
      return { items: [] }
    })
  const listed = new Set(items.flatMap(({ sections }) => sections.flatMap((each) => each.tags)))
  const expected = [
    ...TYPES.map((meaning) => tags.tagOf(meaning)),
    ...items.flatMap(({ record }) => tags.padding(bytesOf('record', record, 32))),
  ]
  if (listed.size > 0 && !expected.some((tag) => listed.has(toHex(tag))))
    throw wrong("must fit the tags of the patient's records")
}

/**
 * Adds to `tags` the meanings of the tags in the subject's consents. It reads those that came
 * with carried refusals, and tries all resource types and topics. If that is not enough it tries the codes in the chart's
 * descriptions, which is one entry in the audit trail. Returns how many tags stay unknown.
 */
export async function learnTagMeanings(
  client: Client,
  tags: TagDictionary,
  options: TagKeyOptions = {},
): Promise<number> {
  const signed = signedOf(options)
  const own = client.signer(options.account).id
  const { subject: patient = own } = options
  const [grants, directives] = await Promise.all([
    listConsents(client, { ...signed, patient }),
    listDirectives(client, { ...signed, patient }),
  ])
  await learnMeanings(
    client,
    { patient, account: client.signer(options.account), tags },
    directives,
  )
  const conditions = directives.flatMap(({ terms }) => terms.rules.flatMap(conditionsOf))
  const used = new Set([
    ...grants.flatMap(({ requires }) => requires.flat()),
    ...conditions.flatMap((each) => each.tags.map(toHex)),
  ])
  const common = withCommonMeanings(tags)
  for (const tag of used) {
    const meaning = common.meaningOf(bytesOf('tags', tag))
    if (meaning !== undefined && used.delete(tag)) tags.add(meaning)
  }
  if (used.size === 0) return 0
  const isOwn = toHex(patient) === toHex(own)
  const { resources } = await readChart(
    client,
    {
      subject: patient,
      action: 'query',
      ...(isOwn ? { purpose: 'PATRQT' } : { purpose: 'PWATRNY', capacity: 'guardian' }),
      details: {
        who: isOwn ? 'the holder of the account' : 'a representative',
        device: '',
        reason: 'to name the codes in earlier consents',
      },
    },
    // The codes of a record that does not open stay unnamed, and are counted as such.
    { ...signed, partial: true },
  )
  const codes = resources
    .flatMap(({ descriptor }) => descriptor.codes)
    .filter(
      ({ system, code }) => `${system}${code}`.isWellFormed() && !`${system}${code}`.includes('\0'),
    )
  for (const { system, code: value } of codes) {
    for (const meaning of withCanonicalCodes([{ kind: 'code', system, value }], Infinity))
      if (used.delete(toHex(tags.tagOf(meaning)))) tags.add(meaning)
  }
  return used.size
}

/**
 * What is left of a patient once her keys are gone: hashes of her identifiers, and the key of her
 * records' fingerprints. Each is one block of the size of a tag, so that the ledger can hold it in
 * the labels of an internal entry, which outlast an erasure (docs/reference/spec/packs.md#tombstones).
 */
import { createCipheriv, createDecipheriv } from 'node:crypto'
import { fold } from '../../clinical/names.ts'
import { concatBytes, fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { FINGERPRINT_KEY_BYTES, fingerprintKeyOf } from '../../privacy/fingerprint-key.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { identifierKey, identifying, notesOf, sourceIdKey } from './patient-identity.ts'
import type { PatientIdentity } from './patient-identity.ts'
import { isUnnamed, mainNumber } from './patient-matching.ts'

/** 16 bytes in hex: two that tell the kind, and the payload. */
export type Block = string

export const PAYLOAD_BYTES = FINGERPRINT_KEY_BYTES
const KIND = { hash: '0001', key: '0002', check: '0003' } as const
/** See `labels/level-blocks.ts`. */
export const LEVEL_KIND = '0010'
/** These bound what each backup copy adds to the ledger. The most telling values come first. */
const LIMITS = { numbers: 16, sourceIds: 4, details: 3 } as const

/** A tombstone from a release that wrote no check has fewer tags, because it has no levels. */
const UNCHECKED_TAGS_LIMIT = 1_000

export { fingerprintKeyOf }

/**
 * Only for an erased chart. The operator key opens the blocks on the ledger, and with this one its
 * thief could test guesses at the records of a chart that is still in use.
 */
export const keyBlockOf = (tagKey: Uint8Array): Block =>
  KIND.key + toHex(fingerprintKeyOf(createTagDictionary(tagKey)))

export const isKeyBlock = (block: Block): boolean => block.startsWith(KIND.key)

export function fingerprintKeyIn(blocks: Iterable<Block>): Uint8Array | undefined {
  const block = [...blocks].find(isKeyBlock)
  return block === undefined ? undefined : fromHex(block.slice(KIND.key.length))
}

const checkOf = (keyBlock: Block): Block =>
  KIND.check + toHex(sha256(fromHex(keyBlock)).subarray(0, PAYLOAD_BYTES))

/** The key goes last, after its check, so a ledger that has the key has every block. */
export const inStoringOrder = (blocks: readonly Block[]): Block[] => [
  ...blocks.filter((block) => !isKeyBlock(block)),
  ...blocks.filter(isKeyBlock).flatMap((block) => [checkOf(block), block]),
]

const hashOf = (...parts: string[]): Block =>
  KIND.hash + toHex(sha256(utf8Bytes(JSON.stringify(parts))).subarray(0, PAYLOAD_BYTES))

const namesOf = ({ names }: PatientIdentity): string[] =>
  names.slice(0, LIMITS.details).map((name) =>
    fold(name)
      .split(/[^\p{L}\p{N}]+/u)
      .sort()
      .join(''),
  )

const birthDatesOf = (identity: PatientIdentity): string[] =>
  [...identity.birthDates, ...notesOf(identity).formerBirthDates].slice(0, LIMITS.details)

const isDescribed = (identity: PatientIdentity): boolean =>
  identity.names.length > 0 && identity.birthDates.length > 0

/** What a sender can call her by. Only a patient without a number is known by name and birth date. */
function handlesOf(identity: PatientIdentity): string[] {
  const numbers = identifying(identity).filter(({ system }) => system !== '')
  const isByDetails = numbers.length === 0 && isDescribed(identity) && !isUnnamed(identity)
  return [
    ...numbers.slice(0, LIMITS.numbers).map(identifierKey),
    ...identity.sourceIds.slice(0, LIMITS.sourceIds).map((id) => `id ${sourceIdKey(id)}`),
    ...(isByDetails ? [`details ${namesOf(identity)[0]} ${identity.birthDates[0]}`] : []),
  ]
}

/** A name or birth date is hashed with each handle, so that it cannot be guessed without one. */
export function blocksOf(identity: PatientIdentity): Block[] {
  const details = [
    ...namesOf(identity).map((name) => `name ${name}`),
    ...birthDatesOf(identity).map((date) => `born ${date}`),
    ...(isDescribed(identity) ? [] : ['undescribed']),
  ]
  return handlesOf(identity).flatMap((handle) => [
    hashOf(handle),
    ...details.map((detail) => hashOf(handle, detail)),
  ])
}

/** A tombstone that fits the claim has at least one of these. */
export const searchBlocks = (claim: PatientIdentity): Block[] =>
  handlesOf(claim).map((handle) => hashOf(handle))

/**
 * Whether the blocks are of the person in the claim. Her record number is enough, unless both the
 * name and the birth date show that it has gone to somebody else. Relatives share other numbers, so
 * those count only if both agree. A stranger must not get her refusals.
 */
export function fitsClaim(blocks: ReadonlySet<Block>, claim: PatientIdentity): boolean {
  const main = mainNumber(claim)
  return handlesOf(claim).some((handle) => {
    if (!blocks.has(hashOf(handle))) return false
    const has = (detail: string): boolean => blocks.has(hashOf(handle, detail))
    const hasName = namesOf(claim).some((name) => has(`name ${name}`))
    const hasBirthDate = birthDatesOf(claim).some((date) => has(`born ${date}`))
    if (main !== undefined && handle !== identifierKey(main)) return hasName && hasBirthDate
    return hasName || hasBirthDate || !isDescribed(claim) || has('undescribed')
  })
}

/** Each account has its own key, so the ledger does not show that two accounts have one number. */
const sealingKey = (institutionKey: Uint8Array, account: Uint8Array): Uint8Array =>
  hmacSha256(institutionKey, concatBytes(utf8Bytes('stele/tombstone/v1\0'), account))

/** The ledger sorts tags, so each block is enciphered by itself. The blocks are distinct hashes. */
export function sealBlocks(
  institutionKey: Uint8Array,
  account: Uint8Array,
  blocks: readonly Block[],
): Uint8Array[] {
  const cipher = createCipheriv('aes-256-ecb', sealingKey(institutionKey, account), null)
  return blocks.map((block) => new Uint8Array(cipher.update(fromHex(block))))
}

/**
 * Tries each keeper's key on each tag. Under a wrong key, one tag in 65,536 looks like a block of a
 * given kind. A false hash or level matches nothing, but a fingerprint key must be confirmed.
 */
export function openBlocks(
  institutionKeys: readonly Uint8Array[],
  account: Uint8Array,
  tags: readonly Uint8Array[],
): Block[] {
  const deciphers = institutionKeys.map((key) =>
    createDecipheriv('aes-256-ecb', sealingKey(key, account), null).setAutoPadding(false),
  )
  const readings = tags.map((tag) => deciphers.map((each) => toHex(each.update(tag))))
  const others = readings.flat().filter((block) => isHash(block) || block.startsWith(LEVEL_KIND))
  return [...others, ...confirmedKeys(readings)]
}

const isHash = (block: Block): boolean => block.startsWith(KIND.hash)

/** `readings` has, for each tag, what each key makes of it. */
function confirmedKeys(readings: readonly (readonly Block[])[]): Block[] {
  const all = readings.flat()
  const checked = all.filter((block) => isKeyBlock(block) && all.includes(checkOf(block)))
  if (checked.length > 0 || readings.length >= UNCHECKED_TAGS_LIMIT) return checked
  // Without a check, the key is a tag that is no hash, in a tombstone whose hashes open.
  const rest = readings.filter((each) => !each.some(isHash))
  const opens = rest.length < readings.length || rest.every((each) => each.some(isKeyBlock))
  return opens ? rest.flat().filter(isKeyBlock) : []
}

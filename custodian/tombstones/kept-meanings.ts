/**
 * Keeps what the tags of an account's refusals mean. A tag is a keyed hash, so a refusal can be
 * restated under a new account's key only if its meaning is known.
 *
 * There are two copies. The note at the nodes survives the loss of this folder. The file here
 * survives a change of the key that signed the note. It also has the types, topics and dates that
 * the tag key finds by trial, for an erasure in which her wallet takes no part.
 */
import type { Client } from '../../client/create-client.ts'
import { fetchMeanings, findMeanings, type Meanings } from '../../client/directives/meanings.ts'
import { openMeanings, sealMeanings, tagsOfTerms } from '../../client/directives/meanings.ts'
import type { DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { fingerprintKeyOf } from '../../privacy/fingerprint-key.ts'
import { createTagDictionary, type TagDictionary } from '../../privacy/tags.ts'
import { ENCRYPTED_VALUE_BYTES_MAX } from '../../storage/encrypted-files.ts'
import type { CustodianKeys } from '../stores/master-key.ts'

export interface MeaningParts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** Reads the meanings in the nodes' note and in the custodian's file. */
export async function readMeanings(
  parts: MeaningParts,
  account: Uint8Array,
  fingerprintKey: Uint8Array,
): Promise<Meanings> {
  const { client, keys, signal } = parts
  const note = await fetchMeanings(client, account, fingerprintKey, { signal })
  const file = await undefinedIfDamaged(parts, keys.meanings.get(account))
  const meaningsInFile = file === undefined ? [] : await openMeanings(fingerprintKey, file)
  return new Map([...(note?.meanings ?? []), ...meaningsInFile])
}

/** Adds what `tags` can tell about the refusals to the account's file, and returns all that it has. */
export async function saveMeanings(
  parts: MeaningParts,
  account: Uint8Array,
  tags: TagDictionary,
  refusals: readonly DirectiveTerms[],
): Promise<Meanings> {
  if (refusals.flatMap(tagsOfTerms).length === 0) return new Map()
  const key = fingerprintKeyOf(tags)
  const found = refusals.flatMap((terms) => [...findMeanings(terms, tags)])
  const all = new Map([...(await readMeanings(parts, account, key)), ...found])
  await parts.keys.meanings.put(
    account,
    await sealMeanings(key, all, ENCRYPTED_VALUE_BYTES_MAX / 2),
  )
  return all
}

/** Returns the account's tag dictionary, or undefined if its tag key is gone or damaged. */
export async function remainingTags(
  parts: MeaningParts,
  account: Uint8Array,
): Promise<TagDictionary | undefined> {
  const tagKey = await undefinedIfDamaged(parts, parts.keys.tagKey(account))
  return tagKey && createTagDictionary(tagKey)
}

/**
 * Logs a damaged file, and treats it as missing. Some meanings are then unknown, and their refusals
 * are restated so that they hide more records.
 */
async function undefinedIfDamaged<T>(
  { logger }: MeaningParts,
  reading: Promise<T>,
): Promise<T | undefined> {
  try {
    return await reading
  } catch (error) {
    if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
    logger.error({ error }, 'a file of the key store is damaged')
    return undefined
  }
}

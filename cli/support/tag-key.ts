/** Fetches an account's tag key into the wallet file, for a recovered wallet or a representative. */
import { fetchTagKey, learnTagMeanings } from '../../client/actions/fetch-tag-key.ts'
import type { Client } from '../../client/create-client.ts'
import { SteleError } from '../../primitives/error.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { counted } from './text/chart-text.ts'
import { say } from './output.ts'

export interface KnownTags {
  readonly tagKey: Uint8Array
  readonly meanings: readonly TagMeaning[]
}

/** Meanings only help to describe earlier consents, so a failure to find them is a warning. */
export async function obtainTags(
  client: Client,
  subject: Uint8Array,
  held: Uint8Array | undefined,
): Promise<KnownTags> {
  if (held === undefined) say("asking the hospital's custodian for the tag key")
  const tagKey = held ?? (await fetchTagKey(client, { subject }))
  const tags = createTagDictionary(tagKey)
  try {
    const unknown = await learnTagMeanings(client, tags, { subject })
    if (unknown > 0)
      say(`note: ${counted(unknown, 'tag')} in earlier consents cannot be named; they still apply`)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    say(
      `warning: earlier consents may show "?" (${error.code}); run this again to name their codes`,
    )
  }
  return { tagKey, meanings: tags.meanings() }
}

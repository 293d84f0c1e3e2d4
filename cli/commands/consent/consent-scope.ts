/** Says which records a consent covers, from its opaque tags and what the wallet knows of them. */
import { fromHex } from '../../../primitives/bytes.ts'
import { codeSystemUri } from '../../../primitives/terminology/code-systems.ts'
import type { RpcConsent } from '../../../primitives/rpc-types.ts'
import type { TagDictionary } from '../../../privacy/tags.ts'

export interface ConsentScope {
  readonly types: readonly string[]
  readonly codes: readonly { readonly system: string; readonly code: string }[]
  /** Tags that the wallet cannot name, for example because another device granted the consent. */
  readonly unknownTags: number
}

export function scopeOf(
  { requires }: Pick<RpcConsent, 'requires'>,
  tags: TagDictionary | undefined,
): ConsentScope {
  const types = new Set<string>()
  const codes = new Map<string, ConsentScope['codes'][number]>()
  let unknownTags = 0
  for (const tag of requires.flat()) {
    const meaning = tags?.meaningOf(fromHex(tag))
    if (meaning?.kind === 'type') types.add(meaning.value)
    else if (meaning?.kind === 'code') {
      // A code is shown once, as it was written, although it may have a second tag.
      const key = `${codeSystemUri(meaning.system) ?? meaning.system}|${meaning.value}`
      if (!codes.has(key)) codes.set(key, { system: meaning.system, code: meaning.value })
    } else unknownTags++
  }
  return { types: [...types], codes: [...codes.values()], unknownTags }
}

/** The cells for types and codes. With unknown tags, an empty list does not mean "all". */
export function scopeCells({ types, codes, unknownTags }: ConsentScope): [string, string] {
  const named = codes.map(({ system, code }) => `${system}|${code}`)
  if (unknownTags > 0) return [types.join(',') || '?', [...named, '?'].join(',')]
  return [types.join(',') || 'all', named.join(',') || 'all']
}

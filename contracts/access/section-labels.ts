/** Gives a format 1 section the form of a packed entry's labels, so that one matcher serves both. */
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { encodeFlags, UNKNOWN_FLAGS } from '../../primitives/calls/charts/pack-labels.ts'
import type { LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import type { Section } from '../../primitives/calls/records.ts'

function labelled(flags: number, kinds: LabelKind[], tags: Uint8Array[]): Labelled {
  const indexes = [tags.map((_, index) => index)]
  return { labels: { kinds, tags, keys: [], flags: [flags], indexes }, at: 0 }
}

/** Of unknown class and content, at the highest level. Only an unlimited consent covers it. */
export const UNKNOWN_SECTION: Labelled = labelled(UNKNOWN_FLAGS, [], [])

const known = new WeakMap<object, Labelled>()

/**
 * Only the type counts as looked for. Format 1 kept a limited number of codes, each in one
 * spelling, so the absence of a code's tag proves nothing.
 */
export function sectionLabels(
  section: Pick<Section, 'class' | 'confidentiality' | 'tags'>,
): Labelled {
  let found = known.get(section)
  if (found === undefined) {
    const flags = encodeFlags({ ...section, summary: false, internal: false })
    found = labelled(flags, ['type'], section.tags)
    known.set(section, found)
  }
  return found
}

/**
 * Marks the number of a note that TXA-12 or TXA-13 gives after its first component. Release 0.5.0 did
 * not read such a number, so the mark tells what to take out of that release's form (ADR 0173).
 */
import { listOf, textsAt, valuesAt } from '../../clinical/json.ts'
import type { Resource } from './view.ts'

const LATER_COMPONENT_URI = 'urn:stele:hl7v2:number-in-later-component'

export const LATER_COMPONENT_MARK = { url: LATER_COMPONENT_URI, valueBoolean: true } as const

const isMarked = (identifier: unknown): boolean =>
  textsAt(identifier, 'extension.url').includes(LATER_COMPONENT_URI)

/** Returns the elements of a note that differ without its marked numbers. */
export function withoutLaterComponentNumbers(note: Resource): Resource {
  const without = (name: string, isAdded: (each: unknown) => boolean): Resource => {
    const kept = listOf(note[name]).filter((each) => !isAdded(each))
    return { [name]: kept.length > 0 ? kept : undefined }
  }
  return {
    ...(isMarked(note['masterIdentifier']) && { masterIdentifier: undefined }),
    ...without('identifier', isMarked),
    ...without('relatesTo', (each) => valuesAt(each, 'target.identifier').some(isMarked)),
  }
}

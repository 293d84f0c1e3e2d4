/**
 * Infers which erased record cited a file or a drug that nothing cites now. The record's content
 * is gone, so only its labels and its place in the log can tell.
 */
import { newestOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { typeAndCodes } from '../../institution/charts/resource-entry.ts'
import type { StoredAccount, StoredResource } from './stored-account.ts'

const LETTER_TYPES = ['DocumentReference', 'Media']
export const DOSE_TYPES = ['Administration', 'Dispense', 'Request', 'Statement'].map(
  (kind) => `Medication${kind}`,
)

export type StoredFile = Pick<StoredResource, 'entry' | 'descriptor'>

/**
 * Returns the erased record that must have cited this file, if any. The link will destroy the file,
 * so this answers only on strong evidence from the file's own import. `uncited` counts that
 * import's uncited resources of the file's type.
 */
export function inferErasedCiter(
  account: StoredAccount,
  { entry, descriptor: { resourceType, codes } }: StoredFile,
  uncited: number,
  citesAny: (entry: ChartEntry) => boolean,
): ChartEntry | undefined {
  const types = resourceType === 'Binary' ? LETTER_TYPES : DOSE_TYPES
  const possibleCiters = account.storedWith(entry).filter((each) => account.isOf(types, each))
  const erased = possibleCiters.filter((each) => newestOf(each).state === 'erased')
  if (resourceType === 'Medication' && codes.length > 0) {
    // A prescription is tagged with the codes of its drug, so the citer must have all of them.
    const tags = codes.map((code) => account.tagOf(typeAndCodes(resourceType, [code])[1]!))
    return erased.find((each) => tags.every((tag) => hasTag(each, tag)))
  }
  // If every other such record cites a file, this sender gives each one a file. An erased record is
  // then taken for the citer, provided that enough are erased to explain all uncited files.
  const allOthersCite = possibleCiters.every((each) => each.state === 'erased' || citesAny(each))
  return allOthersCite && uncited <= erased.length ? erased[0] : undefined
}

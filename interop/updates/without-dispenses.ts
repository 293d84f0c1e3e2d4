/** Reduces the original of an RDS message to that of release 0.5.0, which made no records of it. */
import { objectOf, textAt } from '../../clinical/json.ts'
import { isNeverMerged } from './keys.ts'
import type { Resource } from './view.ts'

export function withoutDispenses(document: Resource): Resource {
  const isOfDispenses =
    isNeverMerged(document) && /^RDS(?:\^|$)/.test(textAt(document, 'type.coding.code'))
  if (!isOfDispenses) return {}
  const { related: _records, ...context } = objectOf(document['context'])
  return { context: Object.keys(context).length > 0 ? context : undefined }
}

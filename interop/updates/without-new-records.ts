/**
 * Reduces the original of a message to that of release 0.5.0, which made no dispense, no Flag, and
 * no order of a RAS message.
 */
import { listOf, objectOf, textAt } from '../../clinical/json.ts'
import { isNeverMerged } from './keys.ts'
import type { Resource } from './view.ts'

export function withoutNewRecords(document: Resource): Resource {
  if (!isNeverMerged(document)) return {}
  const { related, ...others } = objectOf(document['context'])
  const isOfDispenses = /^RDS(?:\^|$)/.test(textAt(document, 'type.coding.code'))
  const kept = listOf(related).filter(
    (each) => !isOfDispenses && !/^(?:Flag|MedicationRequest)$/.test(textAt(each, 'type')),
  )
  if (kept.length === listOf(related).length) return {}
  const context = kept.length > 0 ? { ...objectOf(document['context']), related: kept } : others
  return { context: Object.keys(context).length > 0 ? context : undefined }
}

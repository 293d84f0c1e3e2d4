/** Tells from which field of an ADT message a Flag was made. Its category names that field. */
import { textAt, valuesAt } from '../../clinical/json.ts'
import type { Resource } from './view.ts'

export const ALERT_FIELD_SYSTEM = 'urn:stele:hl7v2:field'

/** Returns the field's position, such as `PV2-45`, or '' for any other Flag. */
export function alertFieldOf(flag: Resource): string {
  const isOfField = (coding: unknown): boolean => textAt(coding, 'system') === ALERT_FIELD_SYSTEM
  return textAt(valuesAt(flag, 'category.coding').find(isOfField), 'code')
}

/** Whether a field has a resuscitation status. The other fields have an isolation. */
export const isResuscitationField = (field: string): boolean =>
  field === 'PV2-45' || field === 'PD1-15'

/**
 * Merges blood pressures. The systolic and the diastolic pressure are components of one record, but
 * a sender can send and correct each by itself.
 */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { codeOf, valueOf } from './elements.ts'
import type { Fields, FieldVersions } from './fields.ts'
import type { Resource } from './view.ts'

/** The LOINC code of a blood pressure panel. */
export const PANEL = '85354-9'

export const halvesOf = (panel: unknown): Resource[] => valuesAt(panel, 'component') as Resource[]

/** Whether two versions of a panel differ only in a component that one of them lacks. */
export function pressuresAgree(a: Resource, b: Resource): boolean {
  if (codeOf(a) !== PANEL || halvesOf(a).length !== 2) return false
  return halvesOf(a).every((component, at) => {
    const value = valueOf(component)
    const otherValue = valueOf(halvesOf(b)[at] ?? {})
    return value === '' || otherValue === '' || value === otherValue
  })
}

/** Completes each version of a panel with the component that only the other has. */
export function sharePressures(versions: FieldVersions): FieldVersions {
  const { stored, incoming } = versions
  if (!isPanel(stored) || !isPanel(incoming)) return versions
  return { stored: completePanel(stored, incoming), incoming: completePanel(incoming, stored) }
}

const isPanel = (fields: Fields): boolean =>
  codeOf(fields.get('code') ?? {}) === PANEL && halvesOf(fields.get('value')).length === 2

function completePanel(fields: Fields, source: Fields): Fields {
  const others = halvesOf(source.get('value'))
  const component = halvesOf(fields.get('value')).map((half, at) =>
    textAt(half, 'dataAbsentReason.coding.code') === 'unknown' ? others[at] : half,
  )
  return new Map(fields).set('value', { component })
}

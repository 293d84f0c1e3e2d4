/** The two halves of a blood pressure are one record, but can be sent and corrected separately. */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { codeOf, valueOf } from './elements.ts'
import type { Fields } from './fields.ts'
import type { Resource } from './view.ts'

export const PANEL = '85354-9'

export const halvesOf = (panel: unknown): Resource[] => valuesAt(panel, 'component') as Resource[]

/** Whether two versions of a panel differ only in a half that one lacks. */
export const halvesAgree = (a: Resource, b: Resource): boolean =>
  codeOf(a) === PANEL &&
  halvesOf(a).length === 2 &&
  halvesOf(a).every((half, side) => {
    const values = [half, halvesOf(b)[side] ?? {}].map(valueOf)
    return values.includes('') || values[0] === values[1]
  })

/** Completes each of two versions with the half that only the other has. */
export function shareHalves(...versions: [Fields, Fields]): void {
  if (!versions.every((each) => codeOf(each.get('code') ?? {}) === PANEL)) return
  const halves = versions.map((each) => halvesOf(each.get('value')))
  if (halves.some(({ length }) => length !== 2)) return
  versions.forEach((fields, at) => {
    const component = halves[at]!.map((half, side) =>
      textAt(half, 'dataAbsentReason.coding.code') === 'unknown' ? halves[1 - at]![side] : half,
    )
    fields.set('value', { component })
  })
}

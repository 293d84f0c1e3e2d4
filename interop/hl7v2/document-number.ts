/** Reads the number of a document from TXA-12, or that of its parent from TXA-13. */
import { LATER_COMPONENT_MARK } from '../updates/note-numbers.ts'
import { entityIdentifier, type Identifier } from './datatypes.ts'
import type { Value } from './message.ts'

export const NO_DOCUMENT_NUMBER =
  'TXA-12 has no document number, so no message can correct or cancel this document'

const OID = /^[0-2](?:\.\d+){2,}$/
/** Where a name is expected, only digits make a number, since `EHR2020` is a name. */
const DIGITS = /^\d{3,}$/

/** Whether a component's value could tell one document from another. */
const mayBeNumber = (value: string): boolean => /[1-9]/.test(value) && !OID.test(value)

/** Picks the component that holds the number, and the namespace that goes with it. */
function findNumber(ei: Value): [number: string, namespace: string] | undefined {
  const namespace = ei(2, 1)
  const universalId = ei(3, 1)
  const idType = ei(4, 1)
  const isUntyped = idType === '' || idType === 'ISO'
  if (isUntyped && mayBeNumber(universalId) && universalId !== namespace)
    return [universalId, namespace]
  if (mayBeNumber(idType) && DIGITS.test(idType)) return [idType, namespace]
  const isAlone = universalId === '' && idType === ''
  return isAlone && mayBeNumber(namespace) && DIGITS.test(namespace) ? [namespace, ''] : undefined
}

/**
 * Reads the number of an EI that has none in its first component, as in `^^55501`. The standard has
 * the assigning authority in the others, and to take that for a number would join all notes of a
 * patient. So an OID, a name and an id of another stated type are no number.
 */
export function numberInLaterComponent(ei: Value, facility: string): Identifier | undefined {
  const components = ei(1) === '' ? findNumber(ei) : undefined
  const number =
    components && entityIdentifier((at) => components[at - 1] ?? '', facility, 'document')
  return number && Object.assign(number, { extension: [LATER_COMPONENT_MARK] })
}

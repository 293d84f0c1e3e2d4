/**
 * Compares order numbers that departments spell differently.
 *
 * A number without an assigning authority gets its sender's facility as its system. So `5001` from
 * the prescriber, `5001` from the pharmacy and `5001^EHR` are three identifiers for one order.
 */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { orderNumberOf } from '../../clinical/order-marks.ts'
import type { Resource } from './view.ts'

const NUMBERS_MAX = 8
const FACILITY_SYSTEM = 'urn:stele:hl7v2:facility:'
const NAMED_SYSTEM = 'urn:stele:hl7v2:authority:'

interface OrderNumber {
  /** `PLAC` or `FILL`. */
  readonly kind: string
  readonly system: string
  readonly value: string
}

/** Lists the numbers of an order or a report, or of the order that a dose cites. */
export function orderNumbersOf(resource: Resource): OrderNumber[] {
  return [...valuesAt(resource, 'identifier'), ...valuesAt(resource, 'request.identifier')]
    .slice(0, NUMBERS_MAX)
    .map((each) => ({
      kind: textAt(each, 'type.coding.code'),
      system: textAt(each, 'system').toLowerCase(),
      value: orderNumberOf(each),
    }))
    .filter(({ kind }) => kind === 'PLAC' || kind === 'FILL')
}

/** Whether two systems may be one authority: one is not stated, or one is a name and one an OID. */
function mayBeOneAuthority(a: string, b: string): boolean {
  if (a === b || a.startsWith(FACILITY_SYSTEM) || b.startsWith(FACILITY_SYSTEM)) return true
  return a.startsWith(NAMED_SYSTEM) !== b.startsWith(NAMED_SYSTEM)
}

/**
 * Tells whether two resources have one order number. It is `unclear` if they have it from two
 * stated authorities, or if it is the placer's and they have different fillers.
 */
export function compareNumbers(a: Resource, b: Resource): 'same' | 'unclear' | 'other' {
  const others = orderNumbersOf(b)
  const pairs = orderNumbersOf(a).flatMap((one) => others.map((other) => [one, other] as const))
  const equal = pairs.filter(([one, other]) => one.value === other.value)
  if (equal.length === 0) return 'other'
  const unequalOfKind = (kind: string): typeof pairs => {
    const ofKind = pairs.filter((pair) => pair.every((each) => each.kind === kind))
    return ofKind.some((pair) => equal.includes(pair)) ? [] : ofKind
  }
  // An authority that has given each a number of its own has told them apart.
  const unequal = [...unequalOfKind('PLAC'), ...unequalOfKind('FILL')]
  if (unequal.some(([one, other]) => one.system === other.system)) return 'other'
  const isShared = ({ value }: OrderNumber): boolean => equal.some(([one]) => one.value === value)
  const haveOtherFillers = unequalOfKind('FILL').some((pair) => !pair.some(isShared))
  const agree = equal.some(([one, other]) => mayBeOneAuthority(one.system, other.system))
  return agree && !haveOtherFillers ? 'same' : 'unclear'
}

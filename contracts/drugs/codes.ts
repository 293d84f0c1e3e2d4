/** The result codes of the `drugs` contract. */
import { COIN_FAULTS } from '../coin/codes.ts'
import { refuserOf } from '../runtime/contract.ts'

export const DRUGS_CODES = {
  ...COIN_FAULTS,
  DRUG_ROLE_INVALID:
    "the institution's role in the settings of the feature does not allow this; see `stele feature list`",
  DRUG_NOT_OWNER: 'the code does not start with a GS1 company prefix of this institution',
  DRUG_EXISTS: 'the serial number or SSCC is commissioned already, and cannot be used again',
  DRUG_UNKNOWN: 'no such item or lot has been commissioned',
  DRUG_LOT_MISMATCH: 'the lot was commissioned with another expiry date',
  DRUG_NOT_HOLDER: 'the institution does not hold the item, and it is not on its way there',
  DRUG_OUT_OF_ORDER:
    "the step does not follow from the item's state: it is in transit, was not shipped, or is dispensed or destroyed",
  DRUG_TIME_INVALID:
    "the event is older than the item's last event, or more than five minutes in the future",
  DRUG_PACKED: 'the item is inside a container; name the container, or unpack it first',
  DRUG_CONTAINER_INVALID:
    'the item is not in this container, or a single pack and a container were confused',
  DRUG_PARTNER_UNKNOWN: 'the destination or the seller is not a trading partner',
  DRUG_RECALLED: 'the lot is recalled; return it to its manufacturer, or destroy it',
  DRUG_EXPIRED: 'the lot has expired; return it to its manufacturer, or destroy it',
  DRUG_PART_INVALID: 'this is not the next part of the event; capture the document again',
  DRUG_TOO_LARGE:
    'a container has at most 32 lots of units, 64 of cases, 64 counted for open orders, and 4 levels; a lot 256 holders, and a call 256 items and 640 rows',
  DRUG_TERMS_INVALID: 'a range needs its minimum first, and an order a quantity of at least 1',
  DRUG_ORDER_CLOSED: 'the institution has no such order, or it is paid or refunded already',
  DRUG_ORDER_RUNNING: 'the order has not timed out; until then only the seller can refund it',
} as const

export type DrugCode = keyof typeof DRUGS_CODES

export const refuse = refuserOf(DRUGS_CODES)

/** The result codes of the `claims` contract. */
import { FEATURE_OFF } from '../features/codes.ts'
import { refuserOf } from '../runtime/contract.ts'

export const CLAIMS_CODES = {
  FEATURE_OFF,
  CLAIM_CALLER_INVALID:
    'this step belongs to another party; the provider submits and withdraws, and the payer adjudicates, pays and resolves, each from its gateway',
  CLAIM_PAYER_INVALID: 'the payer must be another member that the settings of `claims` list',
  CLAIM_DUPLICATE:
    'the provider has billed these services already; only a denied or cancelled claim can be sent again',
  CLAIM_NOT_FOUND: 'no claim has this id; `stele claim list` shows yours',
  CLAIM_OUT_OF_TURN: "the claim's state does not allow this step; see `stele claim show`",
  CLAIM_AMOUNT_INVALID:
    'a total must be below 2^53 cents; the payable amount is at most the total, and 0 for a denial',
  CLAIM_DISPUTED: 'the patient disputes the claim; answer with `stele claim resolve` first',
} as const

export const CLAIMS_V3_CODES = {
  CLAIM_REPLACED:
    'the provider has replaced this claim; `stele claim show` names the replacement, which takes this step',
  CLAIM_AMOUNT_CHANGED:
    'the amount is not what is due now, since other claims change a debt; `stele claim show` gives the amount',
} as const

export const refuse = refuserOf({ ...CLAIMS_CODES, ...CLAIMS_V3_CODES })

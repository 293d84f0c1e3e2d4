import { refuserOf } from '../runtime/contract.ts'

export const EMERGENCY_CODES = {
  LICENCE_REQUIRED:
    'break-glass needs a clinician whose institution certifies an active licence; ask it to run `stele identity certify`',
  BREAK_GLASS_FORBIDDEN: "the network's policy does not allow break-glass for this clinician",
  PATIENT_UNKNOWN: 'there is no patient account with this id',
  REVIEW_OVERDUE:
    'an earlier use of break-glass has had no review for 72 hours; a privacy officer must review it first',
  BREAK_GLASS_BARRED:
    'a review found a break-glass of the clinician for this patient unjustified less than 24 hours ago; a colleague must declare the emergency',
  REVIEWS_TOO_MANY:
    'the clinician has 32 uses of break-glass that wait for review; a privacy officer must review one first',
  EMERGENCY_UNKNOWN: 'there is no emergency with this id that the caller can act on',
  EMERGENCY_ENDED: 'the emergency access has ended; declare a new emergency',
  ALREADY_REVIEWED: "the caller's institution has already reviewed this emergency",
} as const

export const OUTAGE_REPORT_CODES = {
  OUTAGE_REPORT_INVALID:
    'only an institution that has turned on reading in outages reports a read, which one of its accounts has signed at that time for one of its patients',
  OUTAGE_REPORTED: 'the ledger has this report already',
} as const

export const OUTAGE_EMERGENCY_CODES = {
  OUTAGE_KEY_UNKNOWN:
    "the break-glass is signed by a key that is not the clinician's now; its reads are flagged instead",
  OUTAGE_SWITCH_UNSIGNED:
    "the institution itself must send the change, with its governance key's signature",
  OUTAGE_SWITCH_CHANGED: 'the switch has changed meanwhile; run `stele outage status`, and repeat',
} as const

export const refuse = refuserOf(EMERGENCY_CODES)

export const CONSENT_CODES = {
  CALLER_NOT_PATIENT: 'only a patient\'s own account can grant, amend or revoke consents; use the patient\'s wallet',
  GRANTEE_UNKNOWN: 'the account or member to be granted access does not exist; check its id',
  GRANTEE_CHANGED: 'an amendment cannot change the grantee; grant a new consent and revoke the old one',
  PERIOD_INVALID: 'the period must start before it ends, and must end in the future (by block time)',
  CONSENT_TOO_MANY: 'this grantee already has the maximum number of active consents from the patient; revoke or amend one',
  CONSENT_REVOKED: 'the consent was revoked, which is permanent; grant a new one',
  CONSENT_UNKNOWN: 'the caller has no consent with this id',
  CONSENT_VERSION_STALE: 'the amendment is not based on the current version of the consent; read the consent again',
  SEQ_TOO_LOW: 'the sequence number (seq) must be higher than the last one that the account used for a consent or key change',
  SEQ_TOO_HIGH: 'the sequence number (seq) is more than 65,536 above the last one',
} as const

export const CONSENT_V2_CODES = {
  NOT_REPRESENTATIVE: 'the caller is neither the patient nor a current representative of the patient',
  RULES_INVALID: 'a rule has an empty period or condition, comes before its parent, or is nested more than 4 deep',
  DIRECTIVES_TOO_MANY: 'a patient can have 32 directives with 128 rules and 96 KiB in all, counting expired ones and the limits of stopped sharings; revoke one first, or run `stele consent lift-limits`',
  REFUSAL_OF_PATIENT: 'a representative cannot change or revoke a refusal that the patient signed, or change the limits of her sharing; stopping a sharing with limits needs protocol 4',
  REFUSAL_WHILE_SUSPENDED: 'a suspended account cannot revoke a refusal, or before protocol 4 a sharing with limits, because that could open data; no consent applies until the account is resumed',
} as const

export const CONSENT_V3_CODES = {
  PATIENT_SUSPENDED: 'the patient\'s account is suspended, so no representative can act for it; ask the patient\'s institution',
} as const

export const CONSENT_V4_CODES = {
  NOT_OWN_PATIENT: 'only the institution that keeps a patient\'s chart can carry her refusals over',
  ACCOUNT_NOT_BLANK:
    'the account is claimed, so the patient decides herself, or it is closed to break-glass already',
} as const

export const CONSENT_V5_CODES = {
  ABOVE_LEVEL: 'this could open records above the level of your appointment; the patient, or a representative without a limit, can do it',
  NOT_A_REFUSAL: 'an institution can carry over only a directive that is active and refuses something',
  CARRIED_ALREADY: 'this refusal was carried to the account before; if the patient has lifted it, it stays lifted',
} as const

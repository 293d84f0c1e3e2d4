/** The result codes of the `credentials` contract. */
import { FEATURE_OFF } from '../features/codes.ts'
import { refuserOf } from '../runtime/contract.ts'

/** For the code table of every contract with a call that is open to anonymous accounts. */
export const NOT_PRESENTED =
  'the anonymous account has ended, or its proof was made for another request; present the credential again'

export const CREDENTIALS_CODES = {
  FEATURE_OFF,
  CREDENTIAL_CALLER_INVALID:
    "only an institution's own account may make this call; use its gateway",
  ISSUER_UNKNOWN: 'the issuer is not an active member, or has published no key',
  CREDENTIAL_EXPIRED: 'the credential is for another day; renew it',
  PRESENTATION_INCOMPLETE:
    'the proof must disclose a role and each attribute that the policy uses; renew the credential',
  PRESENTATION_INVALID:
    'a point is malformed, or the proof does not hold for this request and the present keys; renew the credential',
  PRESENTATION_REPLAYED: 'this proof has been used; make a new one',
  PSEUDONYM_LIMIT: "this scope's anonymous requests for today are used up; ask under your own name",
  ANONYMOUS_REQUEST_UNKNOWN: 'no anonymous request has this account',
  OPENER_INVALID:
    'only a member with a share of the key that sealed this request may do that, and its governance key must sign a vote',
  OPENING_NOT_PASSED: 'too few members have voted to open this request',
} as const

export type CredentialsCode = keyof typeof CREDENTIALS_CODES
export const refuse = refuserOf(CREDENTIALS_CODES)

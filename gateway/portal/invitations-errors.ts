/** Codes of invitations and wallet copies. Code → what it means; what to do next. */
export const INVITATION_ERRORS = {
  INVITATION_UNKNOWN:
    'The invitation has expired, was cancelled or replaced, or the link is incomplete. Ask the institution for a new one.',
  INVITATION_USED:
    'Someone has joined with this invitation. If it was not you, tell the institution.',
  INVITATION_BIRTH_DATE:
    'The birth date is missing or is not the one on the invitation. The details say how many tries are left.',
  INVITATION_LOCKED:
    'The birth date was wrong five times. Ask the institution for a new invitation.',
  INVITATION_ACCOUNT_CLAIMED:
    'The patient has a wallet already. If it is lost, use the recovery code, or see docs/family.md.',
  INVITATION_NOT_PATIENT:
    'The account is not that of a living patient of this institution, or it was erased.',
} as const

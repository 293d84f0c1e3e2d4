/** The codes of the gateway's issuer. */
export const ISSUER_ERRORS = {
  CREDENTIAL_REFUSED:
    'Your institution issued no credential, and the message says why. Its administrator can certify your role and add you to the staff directory.',
} as const

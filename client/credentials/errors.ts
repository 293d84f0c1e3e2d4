/** The codes of the SDK's opening of anonymous requests. */
export const OPENING_ERRORS = {
  OPENING_REFUSED:
    'Nothing was sent, and the message says why. `stele search log` and `stele audit --json` show the account of an anonymous request.',
} as const

/** Codes of voting in the portal. Code → what it means; what to do next. */
export const VOTE_ERRORS = {
  GATEWAY_VOTE_REFUSED:
    'The vote was not sent: the proposal is not open, the member has voted, the key is not its governance key, or the change is invalid or unsafe. The message says which.',
} as const

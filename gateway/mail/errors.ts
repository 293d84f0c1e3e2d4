/** Codes of e-mail addresses. Code → what it means; what to do next. */
export const MAIL_ERRORS = {
  MAIL_CODE_WRONG: 'This is not the code of the newest message. Check it, and enter it again.',
  MAIL_CODE_ENDED:
    'No code is waiting, because it is over an hour old or was entered wrongly five times. Ask for a new one.',
} as const

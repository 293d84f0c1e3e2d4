/** The codes of SMART Health Links. */
import { SteleError } from '../../primitives/error.ts'

export const HEALTH_LINK_ERRORS = {
  HEALTH_LINK_INVALID: 'The text is not a whole SMART Health Link with an https address.',
  HEALTH_LINK_TOO_NEW: 'The link uses a later version of the protocol than 1.',
  HEALTH_LINK_ENDED: 'The link has expired, was stopped, or never existed. Ask for a new one.',
  HEALTH_LINK_PASSCODE:
    'The passcode is wrong or missing. The details give the remaining attempts.',
  HEALTH_LINK_UNREADABLE: "The link's content is damaged, too large, or has another key.",
  HEALTH_LINK_TOO_MANY: 'The account has as many links as it may. Revoke one.',
  HEALTH_LINK_TOO_LARGE: 'The summary is too large for a link. Hand it over as a file.',
} as const

export const linkError = (
  code: keyof typeof HEALTH_LINK_ERRORS,
  more: { readonly cause?: unknown; readonly details?: Record<string, unknown> } = {},
): SteleError => new SteleError({ code, message: HEALTH_LINK_ERRORS[code], ...more })

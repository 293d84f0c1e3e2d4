import { SteleError } from '../../../primitives/error.ts'

/** Errors of founding and joining a network. */
export const JOIN_ERRORS = {
  JOIN_CODE_INVALID:
    'The code is incomplete or mistyped. Copy all of it, from `stele-` on. If it has several lines, put it in quotes.',
  JOIN_CODE_EXPIRED:
    'The code has expired, or a clock is wrong. The inviter runs its command again for a new code.',
  JOIN_UNREACHABLE:
    'Both commands must run at the same time, and the firewall must let the other party reach the peer port. Run the same command again to continue.',
  JOIN_PORT_BUSY:
    'The command needs the peer port. Stop the node or other program that listens there.',
  JOIN_REFUSED:
    'The inviter did not admit this institution. If a stranger took its place, the inviter adds --start-over for a new code.',
  JOIN_MISMATCH:
    'Nothing was confirmed. Check for a typing error. Otherwise someone may have replaced keys: tell the others by telephone, and start over with a new code.',
  JOIN_CONFLICT:
    'A folder belongs to one network. Finish the earlier attempt by repeating its command. Add --start-over only if all parties have given it up.',
  JOIN_PROGRESS_DAMAGED: 'The saved progress is unreadable. Add --start-over to discard it.',
} as const

export const joinError = (
  code: keyof typeof JOIN_ERRORS,
  message: string,
  details = {},
): SteleError => new SteleError({ code, message, details })

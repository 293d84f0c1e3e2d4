/** Codes of the archived audit trail. */
export const TRAIL_ERRORS = {
  TRAIL_ARCHIVE_UNREADABLE:
    'Neither this node nor a member that answers has this part of the archived audit trail intact. Ask another node. If it lasts, see docs/operators/audit-archive.md.',
} as const

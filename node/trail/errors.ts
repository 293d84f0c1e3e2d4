/** Codes of the archived audit trail. */
export const TRAIL_ERRORS = {
  TRAIL_ARCHIVE_UNREADABLE:
    'No reachable member has this part of the audit archive intact. Ask another node, or see docs/operators/audit-archive.md.',
} as const

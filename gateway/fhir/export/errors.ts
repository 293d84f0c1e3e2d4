/** Codes of gateway/fhir/export/. Code → what it means; what to do next. */
export const EXPORT_ERRORS = {
  EXPORT_LIMIT:
    'The caller or the gateway has as many exports as it may. Wait for one to end, or delete one.',
  EXPORT_TOO_LARGE:
    'The export passed its limit on size or time. Narrow it with `_type`, `_since` or `patient`.',
  EXPORT_INTERRUPTED: 'The gateway stopped during the export. Start a new export.',
} as const

/** The error codes of a saved receipt. */
export const RECEIPT_FILE_ERRORS = {
  RECEIPT_UNREADABLE:
    'The file is not a receipt. Give the JSON from `stele tx receipt`, or its `bundle` field as hex or binary.',
  RECEIPT_CONTRADICTED:
    'The file was altered: a field (named in the details) contradicts the valid proof in its ' +
    '`bundle`. Trust only the bundle, which verifies by itself, or fetch the receipt again.',
  RECEIPT_NOT_FINAL:
    'The receipt was fetched before its block was final, so it proves nothing yet. Run `stele tx wait ID`, then fetch it again.',
} as const

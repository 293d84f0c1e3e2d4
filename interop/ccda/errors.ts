/** Codes of the C-CDA converter. Code → what it means; what to do next. */
export const CCDA_ERRORS = {
  CCDA_MALFORMED:
    'The file is not a well-formed CDA document; the message names the rule, and the details give the line of an XML error. Export the document again.',
  CCDA_ENTITIES:
    'The document declares XML entities, which are never expanded. Remove the DOCTYPE and write out the text of each entity.',
  CCDA_TOO_LARGE:
    'The document exceeds a limit; the details name it. Export a shorter period, or store the file unconverted with `stele record put --file`.',
  CCDA_NOT_ONE_PATIENT:
    'The header of the document has no patient (`recordTarget`), or several. Export one document for each patient.',
} as const

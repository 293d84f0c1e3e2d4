/** Codes of documents and reports in the portal. Code → what it means; what to do next. */
export const WRITING_ERRORS = {
  DOCUMENT_TYPE_REFUSED: 'A file is empty, or is not a PDF, a picture or text. Save it as a PDF.',
  DOCUMENT_NO_CHART:
    'The account is not a patient of this institution, or its chart is erased. Find the patient by their record number there.',
  DOCUMENT_LIMIT_REACHED:
    'The patient or her applications have added as many records or bytes as one institution takes in 365 days. Its records office can add more.',
  DOCUMENT_REMOVED:
    'The document was stored, and then withdrawn or erased. To add it again, give it a new id.',
  REPORT_LIMIT_REACHED:
    'The patient has too many reports at this institution. Contact it directly.',
  REPORT_ANSWERED: 'The report has another answer already, which cannot be changed.',
} as const

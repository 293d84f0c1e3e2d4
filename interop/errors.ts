/** Codes of interop/: input from other systems that cannot be mapped. Code → what it means; what to do next. */
export const INTEROP_ERRORS = {
  FHIR_TOO_LARGE: 'A bundle or the whole import exceeds a limit; the details name it. Export NDJSON, or split the input and import the parts. Store an oversized attachment separately with `stele record put --file`.',
  FHIR_NOT_JSON: 'The file is not well-formed JSON or NDJSON in UTF-8 or UTF-16. The details give the file and line, and the message names a known other format, such as FHIR XML.',
  FHIR_NOT_A_BUNDLE: 'The file is JSON, but not a FHIR R4 resource or a Bundle with a list of entries. `readBundle` and the demo take only a Bundle.',
  FHIR_BAD_ENTRY: 'An entry of the bundle has no resource that can be stored. The details give its index and the rule.',
  FHIR_NOT_R4: 'The file is FHIR R5; the details name an element that R4 does not have. Export it as FHIR R4.',
  FHIR_ID_CONFLICT: 'Two different resources have the same type and id, and nothing marks them as versions of one resource; the details give both places. Give each its own id. If one corrects the other, import them one after the other, or set meta.versionId or meta.lastUpdated.',
  FHIR_EXPORT_FAILED: 'The input holds an error of the source system (an OperationOutcome or a failed request) and no data. Repeat the export.',
  FHIR_SEVERAL_PATIENTS: 'One bundle, or an import for one account, is about several patients, or two people have the same Patient id. The details give the first entry about another person. Split the bundle by patient, or export NDJSON and import it without --subject.',

  LABEL_LIST_INVALID: 'A file of the institution\'s own sensitive codes, words and labels is invalid, so nothing was imported. The details give the field and the rule.',

  CSV_MALFORMED: 'The table is not valid CSV (RFC 4180), or the workbook is damaged; the details give the line, column and rule. Export it again, quoting cells that contain separators, quotes or line breaks.',
  CSV_TOO_LARGE: 'The table exceeds the limit on columns, rows, cell length, line length or workbook size; the details give the line, column and rule. A very long line often means that it is the wrong file.',
  CSV_NOT_TEXT: 'The file is neither an .xlsx workbook nor text in UTF-8, UTF-16 or Windows-1252; the details give the line. Name its encoding with --encoding, or save it as .xlsx or as CSV in UTF-8.',

  TABLE_IS_FHIR: 'The command needs a table, but the file holds FHIR resources. Make a table with `stele deidentify` (see docs/researchers/deidentification.md), and pass that on.',
  DEIDENTIFY_MAPPING: 'The mapping is invalid. The details give the field or column and the rule.',
  DEIDENTIFY_UNSAFE: 'A column of the mapping would output one of the 18 Safe Harbor identifiers, so no data was read. Change or remove the column named in the details.',
  DEIDENTIFY_ABOVE_CEILING: 'The name or filter of a column asks for data above `--confidentiality-max`, so no data was read. Remove the column, raise the ceiling, or rename the column if its name misleads.',
  DEIDENTIFY_DUPLICATE: 'A person appears twice in the sources; the details say where. Remove one, or keep the first with --duplicates first.',
} as const

export type InteropErrorCode = keyof typeof INTEROP_ERRORS

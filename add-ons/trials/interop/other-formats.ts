/** Names the downloads of a trial registry that are not its JSON record. */

const FORMATS: readonly (readonly [RegExp, string])[] = [
  [/^\s*</, 'XML or a web page'],
  [/^PK\p{Cc}{2}/u, 'a workbook, or a ZIP archive that must be unpacked'],
  [/^%PDF-/, 'a PDF'],
  [/^\s*TY {2}- /, 'a citation in RIS'],
  [/^\s*\{\s*"resourceType"/, 'FHIR'],
  // In YAML, a colon or a comment comes before the first comma of a file.
  [/^\s*[^\s#:{[%-][^#:\n]*[,;\t][^:\n]*\n|^"?NCT Number"?[,;\t]/, 'a table in CSV'],
  [/^[^:{[]*\n[^:#\n]*\bNCT Number"?[,;\t]/, 'a table in CSV'],
]

/** `head` is the start of a file. Returns a message, or undefined if the file may be readable. */
export function otherFormatOf(head: string): string | undefined {
  const name = FORMATS.find(([pattern]) => pattern.test(head))?.[1]
  return name && `the file is ${name}; download the record from ClinicalTrials.gov as JSON`
}

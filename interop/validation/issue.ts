// One finding of the validator, which maps to an issue of an OperationOutcome.
// The package's declarations reach this file, so it must not import Medplum's types.
export interface Issue {
  readonly severity: 'error' | 'warning'
  /** A code of http://hl7.org/fhir/issue-type. */
  readonly code: string
  /** The element, such as `Patient.name[0].given`. */
  readonly expression: string
  /** Names the element and the rule. It never quotes a value, which may be personal data. */
  readonly message: string
}

/** What importers and the custodian must agree on when they set the flag of the emergency summary. */
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import type { TagMeaning } from '../../privacy/tags.ts'

/**
 * Tags an entry whose flag was set by today's rule, so that the custodian need not open it. With a
 * new value, every custodian goes through its stored records again.
 */
export const SUMMARY_RULE: TagMeaning = { kind: 'source', system: 'urn:stele:summary', value: '3' }

/** The types whose records may need others in the summary, or be needed. */
export const RELATED_TYPES: readonly string[] =
  'Observation DiagnosticReport Specimen Procedure Device DeviceUseStatement'.split(' ')

/** The types to which an earlier release may have given another flag. */
export const JUDGED_TYPES: readonly string[] = [
  ...RELATED_TYPES,
  ...'CarePlan Condition Consent Flag Immunization RelatedPerson ServiceRequest'.split(' '),
]

/**
 * Whether a record may bring related ones into the summary. A restricted one may not. A specimen
 * that opened without its restricted culture would give that culture away.
 */
export const mayBringOthers = (labels: { readonly confidentiality: Confidentiality }): boolean =>
  labels.confidentiality !== 'R' && labels.confidentiality !== 'V'

/** The types that can state a pregnancy or its end. */
export const PREGNANCY_TYPES: readonly string[] = ['Condition', 'Observation', 'Procedure']

/**
 * The tag of a record that ends a pregnancy in this month. `month` is empty if it is unknown. The
 * tag outlives the record, so that an erasure does not bring the pregnancy back.
 */
export const endsPregnancyIn = (month: string): TagMeaning => ({
  kind: 'source',
  system: 'urn:stele:pregnancy-end',
  value: month || 'unknown',
})

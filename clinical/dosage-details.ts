/**
 * The parts of a dosage that HL7 v2 has fields for, and FHIR has not. Each is an
 * `additionalInstruction` in words, whose code says which part it is.
 */
import { listOf, textAt, type Json } from './json.ts'

export const DOSAGE_DETAIL_URI = 'urn:stele:dosage-detail'

/** In the order in which a dosage lists them. */
export const DETAIL_KINDS = [
  // The sender's words for a pattern, if they say more than the Timing does.
  'schedule',
  // How long each dose takes.
  'duration',
  // The strength of the drug or of its components.
  'strength',
  // A form that releases the drug slowly.
  'form',
  // The prescriber's instructions to the pharmacy, and the day on which the order takes effect.
  'instruction',
  // These name the fields that only the original has.
  'timing-incomplete',
  'dose-incomplete',
] as const
export type DetailKind = (typeof DETAIL_KINDS)[number]

/** Makes the `additionalInstruction` of a dosage. An empty text gives no entry. */
export const toDetails = (texts: Readonly<Partial<Record<DetailKind, string>>>): Json[] =>
  DETAIL_KINDS.filter((kind) => texts[kind]).map((kind) => ({
    coding: [{ system: DOSAGE_DETAIL_URI, code: kind }],
    text: texts[kind],
  }))

/** The kind of an `additionalInstruction`, or '' for one that no converter made. */
export const kindOfDetail = (instruction: unknown): string =>
  textAt(instruction, 'coding.system') === DOSAGE_DETAIL_URI
    ? textAt(instruction, 'coding.code')
    : ''

export const instructionsOf = (dosage: Json): unknown[] => listOf(dosage['additionalInstruction'])

/**
 * The parts of a dosage that HL7 v2 has fields for, and FHIR has not. Each is an
 * `additionalInstruction` in words, whose code says which part it is.
 */
import { listOf, textAt, type Json } from './json.ts'

export const DOSAGE_DETAIL_URI = 'urn:stele:dosage-detail'

/** In the order in which a dosage lists them. */
export const DETAIL_KINDS = [
  // The sender's words for a pattern.
  'schedule',
  // It has times of day, and nothing that says on which days.
  'no-frequency',
  // How long each dose takes.
  'duration',
  // What the doses of a fixed schedule add up to in a day.
  'total',
  // A daily maximum that is no number.
  'maximum',
  'strength',
  'form',
  // The strengths of a mixture's components.
  'components',
  // The prescriber's instructions to the pharmacy, and the day on which the order takes effect.
  'instruction',
  // These name the fields that only the original has.
  'timing-incomplete',
  'dose-incomplete',
] as const
export type DetailKind = (typeof DETAIL_KINDS)[number]

/**
 * The words of each detail that was sent. '' stands for one that adds nothing to the drug's name.
 * It still gets an entry, so that it replaces the detail of an earlier version.
 */
export type DetailTexts = Readonly<Partial<Record<DetailKind, string | undefined>>>

/** Makes the `additionalInstruction` of a dosage. */
export const toDetails = (texts: DetailTexts): Json[] =>
  DETAIL_KINDS.filter((kind) => texts[kind] !== undefined).map((kind) => ({
    coding: [{ system: DOSAGE_DETAIL_URI, code: kind }],
    text: texts[kind],
  }))

/** The kind of an `additionalInstruction`, or '' for one that no converter made. */
export const kindOfDetail = (instruction: unknown): string =>
  textAt(instruction, 'coding.system') === DOSAGE_DETAIL_URI
    ? textAt(instruction, 'coding.code')
    : ''

export const instructionsOf = (dosage: Json): unknown[] => listOf(dosage['additionalInstruction'])

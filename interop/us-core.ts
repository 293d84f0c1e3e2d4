/** Elements of US Core 6.1 that both converters write. */
import { distinct, lookUp, type Json } from '../clinical/json.ts'

export const US_CORE = 'http://hl7.org/fhir/us/core'

export const CLINICAL_NOTE = {
  coding: [
    {
      system: `${US_CORE}/CodeSystem/us-core-documentreference-category`,
      code: 'clinical-note',
      display: 'Clinical Note',
    },
  ],
} as const

const CDC_RACE_SYSTEM = 'urn:oid:2.16.840.1.113883.6.238'
/** The categories of the US Office of Management and Budget, by their CDC codes. */
const OMB_CATEGORIES = {
  race: {
    '1002-5': 'American Indian or Alaska Native',
    '2028-9': 'Asian',
    '2054-5': 'Black or African American',
    '2076-8': 'Native Hawaiian or Other Pacific Islander',
    '2106-3': 'White',
  },
  ethnicity: { '2135-2': 'Hispanic or Latino', '2186-5': 'Not Hispanic or Latino' },
} as const

/** One answer about race or ethnicity, as its source gives it. */
export interface StatedGroup {
  readonly code: string | undefined
  readonly text: string | undefined
}

/** Builds the race or ethnicity extension. An answer that is no OMB category is only in its text. */
export function groupExtension(
  kind: keyof typeof OMB_CATEGORIES,
  answers: readonly StatedGroup[],
): Json | undefined {
  const names: Readonly<Record<string, string>> = OMB_CATEGORIES[kind]
  const texts = distinct(answers.map(({ code = '', text }) => text || lookUp(names, code) || code))
  if (texts.length === 0) return undefined
  const categories = Object.entries(names)
    .filter(([code, name]) =>
      answers.some((each) => each.code === code || each.text?.toLowerCase() === name.toLowerCase()),
    )
    .map(([code, display]) => ({
      url: 'ombCategory',
      valueCoding: { system: CDC_RACE_SYSTEM, code, display },
    }))
  const isContradictory = kind === 'ethnicity' && categories.length > 1
  return {
    url: `${US_CORE}/StructureDefinition/us-core-${kind}`,
    extension: [
      ...(isContradictory ? [] : categories),
      { url: 'text', valueString: texts.join(', ') },
    ],
  }
}

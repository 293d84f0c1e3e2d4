/** Elements of US Core 6.1 that both converters write. */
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

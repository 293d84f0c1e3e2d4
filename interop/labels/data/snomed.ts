/**
 * The SNOMED CT concepts that make a record sensitive, by HL7 sensitivity category. `../codes.ts`
 * looks a record's codes up here. Only exact codes match: a concept does not cover its descendants.
 *
 * The concepts are SNOMED International's. Each identifier was taken, with its title, from one of:
 * SAMHSA's Consent2Share value sets; the CMS quality measure value sets (NLM Value Set Authority
 * Center); the CSTE reportable condition trigger codes; the HIV and opioid decision support guides
 * of the Clinical Quality Framework; the Greater Manchester Care Record code sets; the OHDSI
 * Phenotype Library; the FHIR R4 value sets; Synthea's modules; SNOMED International's Global
 * Patient Set of September 2020 (CC BY 4.0). The selection and the categories are model-labelled,
 * mostly by matching titles against the word lists. A few codes, most of them kept from Stele
 * 0.1.0, appear in none of these sources.
 */
import { COGNITION } from './snomed/cognition.ts'
import { GENETICS } from './snomed/genetics.ts'
import { INFECTIONS } from './snomed/infections.ts'
import { MENTAL_HEALTH } from './snomed/mental-health.ts'
import { PREGNANCY } from './snomed/pregnancy.ts'
import { SEXUAL_HEALTH } from './snomed/sexual-health.ts'
import { SUBSTANCE_USE } from './snomed/substance-use.ts'
import { VIOLENCE } from './snomed/violence.ts'
import type { CodeTable } from './table.ts'

export const SNOMED: CodeTable = {
  codes: {
    ...INFECTIONS,
    ...SUBSTANCE_USE,
    ...MENTAL_HEALTH,
    ...COGNITION,
    ...SEXUAL_HEALTH,
    ...PREGNANCY,
    ...VIOLENCE,
    ...GENETICS,
  },
}

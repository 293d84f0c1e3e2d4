/** Plain words for the codes in an audit trail. */
import type { Purpose } from '../../primitives/calls/purposes.ts'

/** Each follows "for". */
export const PURPOSE_WORDS: Readonly<Record<Purpose, string>> = {
  TREAT: 'treatment',
  CLINTRL: 'care in a clinical trial',
  COC: 'coordination of care',
  ETREAT: 'emergency treatment',
  BTG: 'emergency care',
  ERTREAT: 'emergency room treatment',
  POPHLTH: 'population health',
  HMARKT: 'marketing',
  HOPERAT: 'healthcare operations',
  CAREMGT: 'care management',
  DONAT: 'organ or tissue donation',
  FRAUD: 'fraud detection',
  GOV: 'a government process',
  HACCRED: 'an inspection of the hospital',
  HCOMPL: 'checking that rules are followed',
  HDECD: 'handling a death',
  HDIRECT: 'a patient directory',
  HDM: 'managing the delivery of care',
  HLEGAL: 'legal proceedings',
  HOUTCOMS: 'measuring outcomes',
  HPRGRP: 'health programme reporting',
  HQUALIMP: 'quality improvement',
  HSYSADMIN: 'system administration',
  LABELING: 'marking which records are sensitive',
  METAMGT: 'keeping details about records up to date',
  MEMADMIN: 'health plan administration',
  MILCDM: 'military command',
  PATADMIN: 'patient administration',
  PATSFTY: 'patient safety',
  PERFMSR: 'measuring performance',
  RECORDMGT: 'records management',
  SYSDEV: 'system development',
  HTEST: 'system testing',
  TRAIN: 'training',
  HPAYMT: 'payment',
  CLMATTCH: 'supporting an insurance claim',
  COVAUTH: 'authorising insurance cover',
  COVERAGE: 'insurance cover',
  ELIGDTRM: 'deciding eligibility for cover',
  ELIGVER: 'checking eligibility for cover',
  ENROLLM: 'insurance enrolment',
  MILDCRG: 'a military discharge',
  REMITADV: 'explaining a payment',
  HRESCH: 'research',
  BIORCH: 'biomedical research',
  CLINTRCH: 'clinical trial research',
  CLINTRCHNPC: 'clinical trial research without patient care',
  CLINTRCHPC: 'clinical trial research with patient care',
  PRECLINTRCH: 'preparing a clinical trial',
  DSRCH: 'research on a disease',
  POARCH: 'research on ancestry',
  TRANSRCH: 'research that turns findings into treatments',
  PATRQT: "a patient's request",
  FAMRQT: "a family member's request",
  PWATRNY: 'a request under a power of attorney',
  SUPNWK: "a support network's request",
  PUBHLTH: 'public health',
  DISASTER: 'disaster response',
  THREAT: 'a threat to public health',
}

/** Singular and plural. */
export type Noun = readonly [string, string]

export const regular = (word: string): Noun => [word, `${word}s`]

const MEDICATION = regular('medication')

const TYPE_NOUNS = new Map<string, Noun>(
  Object.entries({
    AllergyIntolerance: ['allergy', 'allergies'],
    CarePlan: regular('care plan'),
    CareTeam: regular('care team'),
    Claim: regular('bill'),
    Composition: regular('document'),
    Condition: regular('condition'),
    Device: regular('device'),
    DiagnosticReport: regular('report'),
    DocumentReference: regular('document'),
    Encounter: regular('visit'),
    ExplanationOfBenefit: regular('insurance statement'),
    Goal: regular('treatment goal'),
    ImagingStudy: ['imaging study', 'imaging studies'],
    Immunization: regular('vaccination'),
    Medication: MEDICATION,
    MedicationAdministration: MEDICATION,
    MedicationDispense: MEDICATION,
    MedicationRequest: MEDICATION,
    MedicationStatement: MEDICATION,
    Observation: regular('test result'),
    Patient: ['record of personal details', 'records of personal details'],
    Procedure: regular('procedure'),
    ServiceRequest: regular('order'),
  }),
)

/** A type without words of its own is spelled out: `NutritionOrder` is a "nutrition order record". */
export function typeNoun(type: string): Noun {
  const spelled = type.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase()
  return TYPE_NOUNS.get(type) ?? regular(`${spelled} record`)
}

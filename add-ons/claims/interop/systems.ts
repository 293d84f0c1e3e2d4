/** The FHIR code systems that claims use. */
const HL7 = 'http://terminology.hl7.org/CodeSystem'

export const SYSTEMS = {
  cpt: 'http://www.ama-assn.org/go/cpt',
  hcpcs: 'https://www.cms.gov/Medicare/Coding/HCPCSReleaseCodeSets',
  hipps:
    'https://www.cms.gov/Medicare/Medicare-Fee-for-Service-Payment/ProspMedicareFeeSvcPmtGen/HIPPSCodes',
  revenue: 'https://www.nubc.org/CodeSystem/RevenueCodes',
  billType: 'https://www.nubc.org/CodeSystem/TypeOfBill',
  ndc: 'http://hl7.org/fhir/sid/ndc',
  ucum: 'http://unitsofmeasure.org',
  icd9: 'http://hl7.org/fhir/sid/icd-9-cm',
  icd10: 'http://hl7.org/fhir/sid/icd-10-cm',
  npi: 'http://hl7.org/fhir/sid/us-npi',
  group: 'https://x12.org/codes/claim-adjustment-group-codes',
  reason: 'https://x12.org/codes/claim-adjustment-reason-codes',
  adjudication: `${HL7}/adjudication`,
  absent: `${HL7}/data-absent-reason`,
  claimType: `${HL7}/claim-type`,
  priority: `${HL7}/processpriority`,
  information: `${HL7}/claiminformationcategory`,
  relatedClaim: `${HL7}/ex-relatedclaimrelationship`,
  relationship: `${HL7}/subscriber-relationship`,
  paymentAdjustment: `${HL7}/payment-adjustment-reason`,
  paymentType: `${HL7}/ex-paymenttype`,
} as const

/** FHIR R4 has no field for this amount, so it is the `code.text` of a `supportingInfo`. */
export const PAID_BY_OTHERS = 'Paid by other payers'

/** The same for the amounts of one line, which names them in its `informationSequence`. */
export const OTHER_PAYERS_OF_LINE = {
  paid: 'Paid by other payers for the item',
  writtenOff: 'Written off under other payers for the item',
} as const

/** Nor has it one for the time zone of a claim's dates. */
export const TIME_ZONE = 'Time zone'

export const isNpi = (id: string): boolean => /^\d{10}$/.test(id)

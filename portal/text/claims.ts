/** Bills, for the patient, and claims, for the staff of providers and payers. */
import type { Bill, DisputeReason } from 'stele/portal'

/** Broad groups of CPT and HCPCS codes. */
const SERVICES = [
  [/^99[2-4]\d\d$/, 'Visit'],
  [/^364(?:15|16)$/, 'Blood draw'],
  [/^8\d{4}$/, 'Lab test'],
  [/^7[0-6]\d{3}$/, 'Scan or X-ray'],
  [/^90[4-7]\d\d$/, 'Vaccine'],
  [/^[1-6]\d{4}$/, 'Procedure'],
  [/^J\d{4}$/, 'Medicine'],
] as const

export const text = {
  title: 'Bills',
  lead: 'These are the bills that your hospital sent to your health plan.',
  none: 'You have no bills',
  noneHint: 'When your hospital bills your health plan, you will see it here.',
  off: 'Your hospital does not send bills this way. This part is switched off.',
  silent: (places: string): string => `We could not check for bills at ${places}.`,
  bill: (provider: string, day: string): string => `${provider}, ${day}`,
  sentTo: (payer: string): string => `Sent to ${payer}.`,
  states: {
    submitted: 'Waiting to be checked',
    adjudicated: 'Accepted, not paid yet',
    denied: 'Turned down',
    paid: 'Paid',
    settled: 'Paid',
    cancelled: 'Cancelled',
  } satisfies Record<Bill['state'], string>,
  service: (code: string): string => SERVICES.find(([codes]) => codes.test(code))?.[1] ?? 'Service',
  /** The payer's sentences about a line. */
  decision: (reason: string): string => reason,
  total: 'Billed',
  planPays: 'The plan pays',
  patientPays: 'The patient pays',
  youPay: 'You pay',
  needsConsent: (payer: string): string =>
    `${payer} needs your OK to check this bill. For one year, it can then read your bills, visits and procedures, and details such as your name. You can stop this under Sharing.`,
  allow: (payer: string): string => `Let ${payer} check my bills`,
  allowed: 'Your health plan can now check your bills.',
  dispute: 'Report a problem',
  why: 'What is wrong with this bill?',
  reasons: {
    'not-received': 'I did not get this care',
    'not-mine': 'This bill is for someone else',
    'wrong-amount': 'The amount is wrong',
    'paid-before': 'This was already paid',
  } satisfies Record<DisputeReason, string>,
  chooseFirst: 'Choose what is wrong first.',
  send: 'Send my report',
  keep: 'Go back',
  sent: 'Your report is saved.',
  disputes: {
    open: 'Your health plan must answer before it pays any more.',
    upheld: 'Your health plan agrees with you.',
    rejected: 'Your health plan checked, and says that the bill is right.',
  },
  youSaid: (reason: string): string => `You said: “${reason}”.`,
}

export const staff = {
  title: 'Claims',
  lead: 'The insurance claims that your institution has sent or received.',
  off: 'Claims are switched off',
  offHint: 'The members can switch them on with “stele feature vote”.',
  none: 'No claims yet',
  older: 'Older claims',
  newest: 'Newest claims',
  claim: (provider: string): string => `Claim from ${provider}`,
  submit: 'Submit claims',
  claimFile: 'Claim file',
  claimHint: 'An X12 837P or 837I, or a FHIR Claim, at most 1 MiB.',
  payer: 'Payer',
  patient: 'Record number (optional)',
  patientHint: 'Only if the name and date of birth in the file match no single patient.',
  submitted: (number: string, isNew: boolean): string =>
    `${number} ${isNew ? 'is submitted' : 'was sent before'}.`,
  refused: (number: string, why: string): string => `${number} is refused: ${why}`,
  plan: 'Load the plan',
  planFile: 'Plan file',
  planHint: 'The fee schedule, coverage rules and members. It replaces the earlier plan.',
  loaded: (fees: number, members: number): string => `Loaded ${fees} fees and ${members} members.`,
  chooseFile: 'Choose a file of at most 1 MiB first.',
  states: { ...text.states, paid: 'Paid in coins', settled: 'Settled elsewhere' },
  disputed: 'Disputed',
  dispute: (reason: string, state: string): string =>
    `The patient said: “${reason}”. The dispute is ${state}.`,
  adjudicate: 'Adjudicate',
  withdraw: 'Withdraw',
  pay: 'Pay in coins',
  settle: 'Mark as settled elsewhere',
  uphold: 'Uphold the dispute',
  reject: 'Reject the dispute',
  formats: { fhir: 'Save the ClaimResponse', x12: 'Save the 835' },
  done: 'Done.',
}

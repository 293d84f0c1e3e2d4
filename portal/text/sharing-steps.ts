/** The steps to share records, and the receipt. */
import type { SharingPurpose } from 'stele/portal'

export const text = {
  tab: 'Share my records',
  step: (at: number, count: number): string => `Step ${at} of ${count}`,
  stepFor: (step: string, name: string): string => `${step} · ${name}`,
  next: 'Next',

  who: 'Who do you want to share with?',
  name: 'Name of a person or hospital',
  personName: 'Name of the person',
  nameHint: 'Check where they work. Two people can have the same name.',
  people: 'People',
  institutions: 'Hospitals and other places',
  found: (count: number): string => (count === 1 ? '1 match' : `${count} matches`),
  noMatch: 'Nobody has that name',
  noMatchHint: 'Check the spelling, or try only their last name.',
  more: 'There are more people. Type more of the name.',
  cannotShare: 'You cannot share with them',
  notAllowed: (name: string): string =>
    `The network’s rules do not let ${name} read records that you share here. If they care for you, ask them to speak to their hospital.`,

  what: 'What can they see?',
  records: 'Records',
  everything: 'All kinds of record',
  everythingHint: 'Sensitive topics stay closed unless you tick them below.',
  some: 'Only some kinds',
  kinds: 'Kinds of record',
  noKind: 'Tick at least one kind of record.',
  topics: 'Sensitive topics',
  topicsHint:
    'These stay closed unless you tick them. A computer sorts your records into topics, and it can miss some.',
  unsorted: 'Private files with no topic',
  unsortedHint: 'Such as scans and PDF files. They could be about anything.',

  why: 'Why are you sharing?',
  reason: 'They can use your records only for this',
  otherPurpose:
    'The network’s rules do not allow the reason that was given before. Go on only if you agree to a reason below.',
  purposes: {
    TREAT: ['For my care', 'To treat you, or to give a second opinion.'],
    HRESCH: ['For research', 'To learn more about health and illness.'],
    PUBHLTH: ['For public health', 'To track and prevent illness in many people.'],
  } satisfies Record<SharingPurpose, [string, string]>,

  howLong: 'For how long?',
  ends: 'Sharing then ends by itself',
  keep: 'Keep the end date',
  until: (day: string): string => `Until ${day}`,

  review: 'Check and confirm',
  replaces: 'This replaces what you share with them now:',
  told: 'They will see your name, so that they can find you in their list.',
  notTold: 'A hospital is not sent your name. Its staff must look you up.',
  newRecords: 'It also covers records that are added in that time.',
  canStop: 'You can stop at any time. What they have read by then cannot be taken back.',
  refused: {
    all: 'You have refused this before, and your refusal wins. They will see nothing until you remove it under Sharing.',
    part: 'You have refused some of this before, and your refusal wins. That part stays closed.',
  },
  confirm: 'Confirm and share',
  saving: 'Saving at your hospitals…',
  noChart: 'You have no records left to share.',

  done: 'Your records are shared',
  final: 'Every hospital that it covers has confirmed this. You can stop at any time.',
  requestOpen: 'We could not clear their request. You can ignore it.',
  saveReceipt: 'Save a receipt',
  toSharing: 'Done',
  receiptFile: 'sharing-receipt.txt',
  receipt: {
    title: 'Receipt: sharing of health records',
    given: (name: string, moment: string): string => `Given by ${name} on ${moment}.`,
    to: (name: string, detail: string): string => `Given to: ${name}. ${detail}.`,
    withdraw: 'To stop, open Sharing in the portal and choose "Stop sharing".',
    references: 'References, for your hospital or a regulator:',
  },
}

const PERIODS: Readonly<Record<number, string>> = {
  1: '1 day',
  7: '1 week',
  30: '1 month',
  365: '1 year',
}
export const periodName = (days: number): string => PERIODS[days] ?? `${days} days`

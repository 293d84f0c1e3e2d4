/** The form that a patient signs at the hospital, and what her trail says of it. */
import type { EmergencyRule, PaperKind } from 'stele/portal'

export const text = {
  titles: {
    consent: 'You choose to share your records',
    refusal: 'You refuse access to your records',
    stop: 'You stop a sharing',
    lift: 'You remove a refusal or limit',
    closeCurrent: 'Your choice for an emergency',
    openCurrent: 'Your choice for an emergency',
  } satisfies Record<PaperKind, string>,
  emergency: {
    optOut:
      'Nobody can open your records by emergency access. Doctors may not see your allergies or medicines, even to save your life.',
    noAllergies: 'In an emergency, sensitive allergies and other sensitive records stay closed.',
    R: 'In an emergency, doctors can also see sensitive records, such as mental health. The most private ones stay closed, even medicines.',
    V: 'In an emergency, doctors can see all sensitive records, even the most private, such as HIV or addiction.',
    closeCurrent:
      'In an emergency, sensitive medicines and a pregnancy stay closed, unless you have opened sensitive records.',
    openCurrent:
      'In an emergency, doctors can see all medicines you take now and why, and a current pregnancy. This can show a private illness.',
  } satisfies Record<EmergencyRule | 'closeCurrent' | 'openCurrent', string>,
  ends: (terms: string): string => `This will no longer apply: “${terms}”`,
  affectsCare:
    'This also holds for staff who treat you. They may miss something that matters for your care.',
  atOwnHospital:
    'This hospital can still use these records in its own systems. Staff cannot print them for you at this desk while you refuse them.',
  closesAllergies: 'Sensitive allergies and medicines then stay closed in an emergency too.',
  refusalsWin: 'Your other refusals still hold. They win over this choice.',
  atOnce: 'It holds as soon as staff record it.',
  afterApproval: 'It holds once a second officer has approved it. Until then, nothing changes.',
  canChange: 'You can change your mind at any time. Ask at the hospital.',
  born: (day: string): string => `born ${day}`,
  signature: 'Your signature, and the date',
  witness: (name: string): string => `Signature of ${name}, for the hospital`,

  history: 'Choices signed on paper',
  unread: 'We could not check for choices signed on paper.',
  choices: {
    refusal: 'to refuse access',
    stop: 'to stop a sharing',
    consent: 'to share records',
    lift: 'to remove a refusal or limit',
    closeCurrent: 'to keep sensitive medicines and a pregnancy closed in an emergency',
    openCurrent: 'to show all current medicines and a pregnancy in an emergency',
  } satisfies Record<PaperKind, string>,
  inEmergency: (choice: string): string => `${choice} in an emergency`,
  steps: {
    recorded: (who: string, choice: string): string =>
      `${who} recorded your signed choice ${choice}.`,
    proposed: (who: string, choice: string): string =>
      `${who} recorded your signed choice ${choice}, for a second officer to approve.`,
    approved: (who: string, choice: string): string =>
      `${who} approved your signed choice ${choice}.`,
    declined: (who: string, choice: string): string =>
      `${who} declined your signed choice ${choice}.`,
  },
}

/** The screen about one entry of the activity. */
import type { RpcFinding } from 'stele/portal'
import { text as list } from './activity.ts'

const { records, undated, sealedReason } = list

export const text = {
  records,
  undated,
  sealedReason,
  began: 'Began',
  onlyListed: 'Shown by title only',
  requests: 'Requests in this visit',
  requestsLead: 'Each request has its own explanation and proof.',
  request: 'Request',
  entry: 'About this activity',
  when: 'When',
  role: 'Their job',
  place: 'Kept at',
  ownWords: 'In their own words',
  ownWordsLead: 'They typed this themselves. Nobody has checked it.',
  name: 'Name',
  device: 'Device',
  reason: 'Reason',
  noDetails: 'We do not have what they said about this request.',
  badDetails: 'What they said about this request failed our check, so we do not show it.',
  opened: 'Records that were opened',
  openedLead: 'We know that these were unlocked. We cannot know which ones were looked at.',
  unlisted: (count: number): string => `We could not look up ${records(count)}.`,
  sensitive: (count: number): string => `${count} sensitive`,
  states: { replaced: 'updated since', withdrawn: 'withdrawn since', erased: 'erased since' },
  inState: (count: number, state: string): string => `${count} ${state}`,
  untitled: 'A record with no title',
  showTitles: 'Show each record',
  showTitlesHint: 'This reads your own records, so it shows in your activity.',
  titlesReason: 'to see which records someone opened',
  whyAllowed: 'Why it was allowed',
  whyRefused: 'Why it was refused',
  reported: 'Added to this list',
  outageExplanation:
    'The network was down, so the hospital that keeps these records decided by the choices that it knew of then.',
  laterFinding: (because: string): string =>
    `Afterwards, some or all of it would have stayed closed, because ${because}.`,
  noExplanation: 'The reason was not recorded for activity this old.',
  finding: (count: number, isOpened: boolean, because: string): string => {
    if (count === 0) return `${because.charAt(0).toUpperCase()}${because.slice(1)}.`
    return `${records(count)} ${isOpened ? 'opened' : 'stayed closed'}, because ${because}.`
  },
  unconfirmedOfficer: 'This officer was new, and no colleague had confirmed who they are.',
  causes: {
    own: 'you can always read your own records',
    directory: 'a list of staff is open to everyone',
    'custodian-recovery': 'your hospital was repairing its own access',
    consent: 'you chose to share',
    implicit: 'the hospitals allow this unless you refuse it',
    'break-glass': 'they said it was an emergency',
    guardian: 'your emergency contacts asked, and you did not say no',
    representative: 'they have the right to act for you',
    'read-back': 'the systems of the hospital that keeps your records may use them',
    refusal: 'you chose to keep this closed',
    policy: 'the hospitals’ rules do not allow it',
    'no-consent': 'you had not shared this with them',
    restricted: 'this was too sensitive for that kind of access',
    'not-in-summary': 'an emergency opens only a short summary at first',
    'no-capacity': 'there was no emergency, and they had no right to act for you',
    'requester-suspended': 'their account was blocked',
    'subject-suspended': 'your account was blocked',
    'reader-key-in-use': 'their request was faulty',
    action: 'their request was faulty',
    'not-found': 'the record was not there',
  } satisfies Record<RpcFinding['cause'], string>,
  proof: 'Proof',
  proofChecked:
    'This device has checked the hospitals’ record of who asked, when, what for, and the answer.',
  proofMissing:
    'We have no proof for this. A new entry gets one in a moment. A very old one may have none left.',
  proofUse: 'You can save the proof and give it to someone else to check. It holds no names.',
  saveProof: 'Save the proof',
  checkProof: 'Check a proof',
  proofSaved: 'The proof is saved.',
  proofFile: 'activity-proof.json',
  concern: 'Worried about this? Stop sharing, and ask your hospital for its privacy officer.',
}

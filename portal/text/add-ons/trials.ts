/** Clinical trials, for the patient who takes part and the researcher who checks them. */

/** The parts of a trial's report that the sentences below mention. */
interface EntryFinding {
  readonly participant: number
  readonly form: string | null
  readonly revision: number
  readonly committedMs: number
  readonly visitMs?: number
  readonly fields?: readonly string[]
  readonly reason?: string
}

interface Outcome {
  readonly rank: string
  readonly timeFrame?: string
  readonly description?: string
}

interface OutcomeChange {
  readonly kind: string
  readonly before?: Outcome
  readonly after?: Outcome
}

export const text = {
  title: 'Trials',
  lead: 'A trial is a study that tests a treatment. You choose whether to take part.',
  none: 'You have no trials or invitations',
  noneHint: 'If your hospital invites you to a trial, you will see it here.',
  unread: (places: string): string => `We could not check for trials at ${places}.`,
  runBy: (sponsor: string, site: string): string => `Run by ${sponsor}, at ${site}.`,
  states: {
    invited: 'You are invited',
    enrolled: 'You are taking part',
    'consent-due': 'The plan has changed',
    withdrawn: 'You have left',
  },
  ended: 'The trial has ended',
  paused: 'The team cannot record anything new about you until you agree.',
  waiting: 'We cannot get the newest plan just now. Try again later.',
  plan: 'More about the plan',
  tested: 'What is tested',
  who: 'Who can take part',
  measured: 'What is measured',
  data: (sponsor: string): string =>
    `${sponsor} gets what the team records for this trial, with a number in place of your name.`,
  choice: 'You can say no, or leave at any time. Your care stays the same.',
  understood: 'I have read the plan, and the team has answered my questions',
  tickFirst: 'Tick the box first. If you have questions, ask the team at your hospital.',
  join: 'Agree and take part',
  agreeAgain: 'Agree to the new plan',
  decline: 'Say no',
  leave: 'Leave the trial',
  leaveTitle: 'Leave this trial?',
  leaveHint:
    'The team will record nothing more, but keeps what it has. You cannot join again. Talk to the team before you stop a medicine.',
  stay: 'Stay in the trial',
  agreed: 'You have agreed. Your answer is saved.',
  declined: 'You said no. You will not take part.',
  left: 'You have left the trial.',
  outdated: 'The trial has changed since you opened this page. Read it again.',
}

const orNone = (words: string | undefined): string => words ?? 'none'

export const staff = {
  title: 'Trials',
  lead: 'The trials that your institution sponsors or is a site of.',
  none: 'No trials yet',
  noneHint: 'Register one with the command “stele trial register”.',
  noneAtSite: 'A trial shows here once its sponsor names your institution as a site.',
  about: 'About this trial',
  noProtocol: 'The sponsor has not sent the protocol',
  open: 'Open',
  locked: 'Locked',
  sponsor: 'Sponsor',
  sites: 'Sites',
  registered: 'Registered',
  version: 'Protocol version',
  enrolled: 'Enrolled',
  enrolledCount: (all: number, left: number): string => `${all}, of whom ${left} withdrew`,
  entries: 'Entries',
  entryCount: (count: number, days: number): string =>
    `${count}, each due within ${days} days of its visit`,
  notLocked: 'The integrity report is available once the sponsor has locked the data.',
  checking: 'Checking every entry against the ledger…',
  silent: (places: string): string =>
    `${places} did not answer. Their entries are listed as missing.`,
  entryFindings: 'Late, edited, missing or altered entries',
  amendments: 'Outcomes changed after the first enrolment',
  amendment: (version: number, day: string, enrolled: number): string =>
    `Version ${version}, ${day}, with ${enrolled} enrolled`,
  results: 'Reported outcomes that differ',
  comparedWith: (version: number, times: number): string =>
    `Compared with version ${version}, the last before enrolment.` +
    (times > 1 ? ` Results were committed ${times} times; these are the newest.` : ''),
  noResults: 'The sponsor has not reported results yet.',
  nothing: 'Nothing found.',
  withheld: 'The sponsor did not produce a document that matches the ledger.',
  findings: {
    late: 'Late',
    early: 'Before the visit',
    edited: 'Edited',
    missing: 'Missing',
    mismatch: 'Altered',
  },
  entry: ({ participant, form }: EntryFinding): string =>
    `Participant ${participant}${form === null ? '' : `, ${form}`}`,
  entryDetail(finding: EntryFinding, site: string, when: (ms: number) => string): string {
    const { visitMs, committedMs, revision, fields, reason } = finding
    return [
      `${site}.`,
      visitMs === undefined ? `Revision ${revision}.` : `Visit: ${when(visitMs)}.`,
      `Committed: ${when(committedMs)}.`,
      fields && `Changed: ${fields.join(', ')}.`,
      reason && `Reason: ${reason}`,
    ]
      .filter(Boolean)
      .join(' ')
  },
  changes: {
    added: 'Added',
    dropped: 'Dropped',
    promoted: 'Promoted',
    demoted: 'Demoted',
    'time-frame': 'Time frame',
    redefined: 'Redefined',
  },
  changeDetail({ kind, before, after }: OutcomeChange): string {
    if (before === undefined || after === undefined) {
      const { rank, timeFrame } = (before ?? after)!
      return `Rank: ${rank}. Time frame: ${orNone(timeFrame)}.`
    }
    const field =
      kind === 'time-frame' ? 'timeFrame' : kind === 'redefined' ? 'description' : 'rank'
    return `Was: ${orNone(before[field])}. Now: ${orNone(after[field])}.`
  },
}

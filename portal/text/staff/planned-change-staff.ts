/** A change of members that waits for its dealing, and the risks after one that did not. */
export const text = {
  title: 'Planned change',
  leaves: (name: string): string => `${name} is leaving.`,
  succeeds: (name: string): string => `${name} takes over its charts.`,
  replaced: (name: string): string => `The node of ${name} is being replaced.`,
  keepRunning: (name: string): string => `The node and the custodian of ${name} must keep running.`,
  handsOver:
    'Last, its gateway passes on the patients’ recovery codes, e-mail addresses and appointments, so both gateways must run too.',
  dealt: (percent: number | null): string =>
    percent === null ? 'Its packs are not counted yet.' : `${percent}% of its packs are dealt.`,
  awaited: 'Waiting for it',
  waived: 'Risk accepted',
  confirmed: 'Confirmed',
  whileWaiting:
    'An institution that the change waits for sees the reason with “stele custody status”. If it will never confirm, the others can go on with “stele member accept-risk”.',
  whenConfirmed: 'The change waits for no custodian. “stele member wait” prints the next steps.',
  outOfDate: 'No node answers, so this may be out of date.',
  stopNoNode: (packs: string): string =>
    `No node may be stopped, at any institution: ${packs} packs of records need every remaining node until they are dealt again.`,
  succession: (name: string): string => `The succession of ${name} is waiting.`,
  waitsFor: {
    successor: 'The members must name a successor with “stele custody vote-successor”.',
    key: 'The successor must name its key with “stele custody vote-successor”.',
    custodian: 'The successor’s custodian recovers the keys by itself while it runs.',
    recovery:
      'The successor must recover the keys with “stele custody recover”, and repair the packs.',
  },
  delayEnds: (when: string): string => `The recovery’s delay ends: ${when}.`,
}

// The fixes of drug tracing that `--without` can take out. See fixes.ts.
const STEPS = 'contracts/drugs/steps.ts'

export const SUPPLY_FIXES = {
  'case-lots': {
    bug: 'A recalled or expired case is shipped.',
    check: 'recall',
    seed: 97,
    keep: [20],
    edits: [{ file: STEPS, find: '[...item.contents, ...cases]', put: 'item.contents' }],
  },
  'returned-packs': {
    bug: 'A seller is paid for packs that the buyer has sent back.',
    check: 'payment',
    seed: 224,
    keep: [108, 134],
    edits: [{ file: 'contracts/drugs/deliveries.ts', find: 'count > 0 && isBack', put: 'false' }],
  },
  'taken-hash': {
    bug: "An event is not recorded because a partner has used the event's hash.",
    check: 'capture',
    seed: 820,
    keep: [126, 190, 325],
    edits: [{ file: STEPS, find: 'first.by !== by', put: 'false' }],
  },
  'false-report': {
    bug: "A rival's report keeps the holder from dispensing a pack.",
    check: 'report',
    seed: 185,
    keep: [8],
    edits: [{ file: 'add-ons/drugs/gateway/verify.ts', find: '!isRightful', put: 'true' }],
  },
}

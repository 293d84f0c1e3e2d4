// The fixes that the check `fairness` guards, in the form of fixes.ts.

const fix = (bug, seed, file, find, put, keep) => ({
  bug,
  check: 'fairness',
  seed,
  keep,
  edits: [{ file, find, put }],
})

export const FAIRNESS_FIXES = {
  'own-disputes': fix(
    "One party of a claim uses up the patient's disputes.",
    16376,
    'contracts/claims/version-2.ts',
    'isDisputable({ ...row, disputesLeft })',
    'isDisputable(row)',
    [156, 165, 180, 207],
  ),
  'one-reference': fix(
    'One reference serves a held payment and another payment.',
    2734,
    'contracts/coin/version-2.ts',
    "isUsed ? refuse('COIN_REFERENCE_USED') : checked",
    'checked',
  ),
  'pool-provider': fix(
    "The pool takes a second provider's bill for a retry, and pays it nothing.",
    2734,
    'contracts/coin/version-2.ts',
    'payFromPool: payOneProvider,',
    '',
  ),
  'unjudged-table': fix(
    'The reward for a table that is never judged stays locked.',
    2734,
    'contracts/coin/version-2.ts',
    'settleReward: settleOrEnd,',
    '',
    [90],
  ),
  'unpaid-table': fix(
    'A table is accepted after its reward has gone back.',
    2734,
    'contracts/coin/rewards.ts',
    'overdue !== undefined',
    'false',
  ),
  'site-share': fix(
    'One site fills a trial, and the others can enter nothing.',
    6610,
    'contracts/trials/version-2.ts',
    'isInShare || ',
    '',
  ),
}

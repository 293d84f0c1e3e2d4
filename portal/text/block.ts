/** A block's page, which the Network page and an entry of the activity lead to. */
import type { TransactionKind } from '../ledger/transaction-kind.ts'

const counted = (n: number, one: string, many = `${one}s`): string => `${n} ${n === 1 ? one : many}`

export const text = {
  search: 'Block height or transaction id',
  find: 'Find',
  badQuery: 'Type a height such as 42, or all 64 characters of a transaction id.',
  title: (height: string): string => `Block ${height}`,
  open: (height: string): string => `Open block ${height}`,
  transaction: 'Transaction',
  position: 'Position',
  positionIn: (position: number, count: number): string => `${position} of ${count}`,
  verifying: 'Verifying…',
  verified: 'This device verified the block’s hash and signatures. The block is final.',
  hadInvalidAnswer: 'Another node’s answer failed verification. Tell the network’s administrators.',
  noIds: 'Transaction ids are not listed, because anyone with an id can fetch its receipt.',
  openParent: 'Open the parent',
  again: 'Look again',
  checkProof: 'Check a proof',
  genesis: 'This is the genesis, with which the network began. Its hash is the network’s id.',
  reasons: {
    invalid:
      'A node’s answer failed verification, so nothing is shown. It may have been altered. Tell the network’s administrators.',
    superseded:
      'The members discarded this block when they recovered the network. It no longer counts.',
    notFinal:
      'This is not final yet, so it cannot be verified. Too few nodes have signed it so far.',
    pruned:
      'The nodes that answered have pruned this block or its signatures, so it cannot be ' +
      'verified here. Ask a member that keeps an archive.',
    notFound:
      'No node that answered knows this height or transaction id. A node may forget the transactions of blocks that it has pruned.',
  },
  contents: 'What happened in it',
  noContents: 'This block has no transactions.',
  hidden: (n: number, isRest: boolean): string =>
    `${counted(n, isRest ? 'other transaction' : 'transaction')}, of a kind that is not shown here`,
  whyHidden:
    'Only the institutions’ administrators can list a whole block. This page describes the transaction that you looked up, and the reads and consents of the patient who is signed in.',
  noRecords: 'A block holds no medical record, and no name of a person.',
  kinds: {
    read: (n: number): string => counted(n, 'request to read records', 'requests to read records'),
    outageRead: (n: number): string =>
      counted(n, 'report of a read during an outage', 'reports of a read during an outage'),
    consent: (n: number): string => counted(n, 'consent or refusal', 'consents or refusals'),
    consentChange: (n: number): string => counted(n, 'change to a consent', 'changes to a consent'),
    revocation: (n: number): string =>
      counted(n, 'withdrawal of a consent or refusal', 'withdrawals of a consent or refusal'),
    enrolment: (n: number): string => counted(n, 'new account', 'new accounts'),
    account: (n: number): string => counted(n, 'change to an account', 'changes to an account'),
    records: (n: number): string => counted(n, 'change to a chart', 'changes to a chart'),
    erasure: (n: number): string =>
      counted(n, 'step in erasing records', 'steps in erasing records'),
    custody: (n: number): string =>
      counted(
        n,
        'step in looking after records and their keys',
        'steps in looking after records and their keys',
      ),
    emergency: (n: number): string =>
      counted(n, 'step in an emergency access', 'steps in an emergency access'),
    family: (n: number): string =>
      counted(
        n,
        'step about contacts, representatives or recovery',
        'steps about contacts, representatives or recovery',
      ),
    search: (n: number): string => counted(n, 'request to search', 'requests to search'),
    index: (n: number): string =>
      counted(
        n,
        'update of a search index or an identity check',
        'updates of a search index or an identity check',
      ),
    membership: (n: number): string =>
      counted(
        n,
        'step in managing the network’s members',
        'steps in managing the network’s members',
      ),
    rules: (n: number): string =>
      counted(n, 'step in setting the network’s rules', 'steps in setting the network’s rules'),
    research: (n: number): string =>
      counted(n, 'step in releasing anonymous data', 'steps in releasing anonymous data'),
    trial: (n: number): string =>
      counted(n, 'step in a clinical trial', 'steps in a clinical trial'),
    credential: (n: number): string =>
      counted(n, 'step with an anonymous credential', 'steps with an anonymous credential'),
    coin: (n: number): string => counted(n, 'operation with coins', 'operations with coins'),
    claim: (n: number): string =>
      counted(n, 'step in an insurance claim', 'steps in an insurance claim'),
    drug: (n: number): string =>
      counted(n, 'step in tracing a medicine', 'steps in tracing a medicine'),
    failed: (n: number): string =>
      counted(
        n,
        'transaction that failed and had no effect',
        'transactions that failed and had no effect',
      ),
    unknown: (n: number): string =>
      counted(
        n,
        'transaction whose kind this page cannot tell',
        'transactions whose kind this page cannot tell',
      ),
  } satisfies Record<TransactionKind, (n: number) => string>,
}

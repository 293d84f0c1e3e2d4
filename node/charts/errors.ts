/** Codes of node/charts. */
export const CHART_NODE_ERRORS = {
  UPGRADE_VOTE_MISSING:
    'This network has not voted for the protocol that the request needs. Update every node, then run `stele member upgrade` at each member.',
  OUTAGE_READ_REFUSED:
    'In an outage, a hospital reads only the charts that it keeps, for its read-back systems and in emergencies. The message says what is lacking; see `stele outage status`.',
  SHARES_REFUSED:
    'The node does not take these key shares: the sender does not keep the chart, or the shares do not fit the pack.',
  SHARES_DETAILS_MISSING:
    'The details of the request are not deposited, or are not sealed to the patient and every auditor. No key is released without them.',
  ERASURE_PENDING:
    'The node has not carried out this erasure yet. It does so by itself once the erasure is final; if this lasts, see its log.',
  SHARES_NODE_BEHIND: 'The node has not yet executed every block that it holds. Ask again.',
  CHART_NOT_PERMITTED:
    'No current consent lets you read this chart for this purpose. A subscription to a chart ends with this code when the consent does.',
  QUESTION_NOT_SIGNED:
    "The question to a chart's keeper is not signed by an active key of its reader.",
  QUESTION_OTHER_KEEPER:
    "The node's institution does not keep the chart that the question is about.",
  QUESTION_LIMIT:
    'The reader or her institution has put too many questions to this keeper, or has repeated one. List the chart, or ask again in a minute.',
  QUESTION_ENDED: 'The question has been answered, or its reader no longer waits for it.',
  NOTE_REFUSED:
    "The note is not signed by the patient of a current consent to one account, or the patient's records were erased.",
  NOTE_TOO_FEW_COPIES:
    'No second node answered to store the note for the grantee. The consent stands. Repeat the grant when more nodes are up.',
} as const

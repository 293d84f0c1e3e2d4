/** Result codes of the `charts` contract. */
import { refuserOf } from '../runtime/contract.ts'

export const CHARTS_CODES = {
  COLLECTION_REFUSED: 'the patient has forbidden the collection of some of this data; leave it out',
  NOT_CUSTODIAN:
    'the account or pack is unknown, or the caller is not the institution that keeps its chart',
  ERASE_NOT_PERMITTED: 'only the patient, or the institution that keeps the chart, can erase',
  CHART_ERASED:
    'everything of this patient was erased; enrol the person again to store new records',
  CHART_CHANGED:
    'the chart has changed since the importer read it; read it again and repeat the import',
  CHART_FULL:
    'too much of the chart is not indexed; send advanceIndex or a smaller import, or under protocol 2 vote for the upgrade',
  CHART_PREFIX_TAKEN:
    'another account with a chart starts with the same 16 bytes; enrol the patient again',
  IMPORT_TOO_LARGE: 'the import has more packs than one import may have; split it',
  PACK_INVALID:
    'the pack id is used or is not of this chart, or the slots, files or labels are malformed',
  ORIGINAL_UNKNOWN:
    'a record that the pack continues is not a format 1 record of this patient with an entry in the pack',
  PACK_NOT_STORED: 'the storage receipts are invalid, or come from too few members',
  DEALING_INVALID:
    'the dealing has the wrong number or threshold, or too few current voters signed for their shares',
  RECORD_UNKNOWN: "a record is not in this patient's chart",
  ALREADY_DONE: 'every record named has already been withdrawn or erased',
  ERASURE_UNKNOWN: 'no erasure has this transaction id',
  ERASURE_RECEIPT_INVALID:
    'an erasure receipt names an unknown node or the same node twice, or its signature is not valid',
  INSTITUTION_ONLY: 'only the account of a member institution can send this call',
  GOVERNANCE_SIGNATURE_INVALID:
    "the signature is not by the governance key of the caller's institution",
  RECOVERY_NUMBER_WRONG: 'a new recovery takes the next number, and only the newest can be ended',
  SUCCESSION_INVALID:
    'the member has not left or already has a successor, or the successor is not a member',
  AUDITOR_INVALID: "an account is not an auditor of the caller's institution",
} as const

export const CHARTS_V2_CODES = {
  DUPLICATE_ID: 'a list names the same record, account or kind of label twice; name each once',
  VOLUME_SIZE_INVALID: 'only a development network can set the size of volumes, and only lower it',
  ERASURE_WAITING:
    'a record that the call names waits for its erasure; leave it out, or undo the erasure first',
  PACK_NOT_MOVABLE:
    'the positions must ascend and name small packs in force that hold records, have no files and were not moved',
  COMPACTION_STATE_WRONG:
    'the compaction is not at the step that this call needs; one that is final or undone stays so',
  COMPACTION_NOT_DUE: 'the old packs must stay until the delay of the compaction has passed',
  ERASURE_NOT_WAITING: 'no erasure with this id waits: it is unknown, undone or already final',
  WITHDRAWAL_UNKNOWN:
    'an id is not a withdrawal in this chart, or it is undone already; list them again',
  ERASURE_NOT_DUE: 'the delay of the erasure has not passed; only the governance key can skip it',
  RECOVERY_NOT_WAITING: 'the institution has no key recovery that waits for its delay',
  RECOVERY_NOT_APPROVED:
    "the proposal is no accepted replacement of the caller's node, or too few of its ballots approve this recovery",
} as const

export const CHARTS_V3_CODES = {
  RECORD_NOT_LEFT_OVER:
    'a record is neither the original of an erased record, nor a file or drug that only erased records cite',
} as const

export const refuse = refuserOf({ ...CHARTS_CODES, ...CHARTS_V2_CODES, ...CHARTS_V3_CODES })
export type ChartsCode = keyof typeof CHARTS_CODES | keyof typeof CHARTS_V2_CODES

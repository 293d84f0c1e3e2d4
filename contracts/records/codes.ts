export const RECORDS_CODES = {
  REGISTER_NOT_PERMITTED: 'the patient is unknown, or the caller is neither the institution that enrolled the patient nor an institution with the patient\'s consent to write',
  VERSION_NOT_NEXT: 'a new record must start at version 1, and an existing one must use its latest version + 1',
  PROVENANCE_MISMATCH: 'the provenance activity must be create or import for version 1, and correct, append or import for later versions',
  PROVENANCE_IN_FUTURE: 'the record is dated more than ten minutes after block time; check the clock',
  TAGS_UNORDERED: 'a section\'s tags must be strictly ascending and a multiple of 16 in number',
  CUSTODIANS_UNORDERED: 'the custodians must be strictly ascending',
  CUSTODIAN_WITHOUT_RECEIPT: 'a custodian has no storage receipt from its own node',
  RECEIPTS_TOO_FEW: 'the storage receipts come from too few different members',
  RECEIPT_DUPLICATE: 'two storage receipts are from the same node',
  RECEIPT_NODE_UNKNOWN: 'a storage receipt names a node that the ledger does not know',
  RECEIPT_INVALID: 'a storage receipt\'s signature is not valid for its node\'s attestation key and this record version',
} as const

/** What version 2 adds. */
export const RECORDS_V2_CODES = {
  COLLECTION_REFUSED: 'the patient has forbidden the collection of some of this data; leave it out',
  RECORD_PACKED: 'the record is stored in packs; store its next version in a pack too',
  RECORD_CLOSED:
    'the record was withdrawn or erased, or its patient was erased; use a new record id',
} as const

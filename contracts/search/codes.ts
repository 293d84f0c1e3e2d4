import { NOT_PRESENTED } from '../credentials/codes.ts'
import { refuserOf } from '../runtime/contract.ts'

export const SEARCH_CODES = {
  NOT_PRESENTED,
  INDEXER_INVALID: "only a member institution's own account can keep a search index",
  KEY_DEALING_INVALID:
    'the index keys need the next number, the threshold of the present voters, and valid receipts from that many of them',
  INDEX_CHANGED:
    'the index has other keys or segments than the call names, or does not exist; read it again',
  INDEX_FULL: 'the index has 64 segments; its institution must merge some first',
  SEGMENT_NOT_STORED: 'the segment is too large, or too few members have signed that they store it',
  SEARCH_INVALID:
    'the search is too large, names a member or segment twice, or has fields or a purpose that do not fit its kind',
  SEARCH_NOT_OPEN: 'the caller has no such search, or its permit has ended; search again',
  HANDLE_INVALID: 'the handle was not made for this search and institution',
  CLAIM_PENDING: 'the patient has not yet answered an earlier claim by this institution',
  CLAIM_UNKNOWN: 'there is no claim with this id that the caller can answer',
} as const
export type SearchCode = keyof typeof SEARCH_CODES

export const refuse = refuserOf(SEARCH_CODES)

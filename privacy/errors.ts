/** Codes of privacy/: what each means and what to do next. docs/errors.md is generated from these tables. */
export const PRIVACY_ERRORS = {
  TAG_INPUT_INVALID: 'A tag key has the wrong length, or a kind, system or value contains a NUL character. Correct the input.',
  SECTION_INPUT_INVALID: 'A key, salt, id or size for section encryption has the wrong length or range. Correct the input.',
  SECTION_TOO_LARGE: 'The section exceeds the size limit. Split it into several sections.',
  SECTION_SECRET_USED: 'This section secret was already used. Generate a new one for each encryption.',
  SECTION_BLOB_MISMATCH: 'The chunk hashes do not match the blob id on the ledger. Fetch the list from another vault.',
  SECTION_COMMITMENT_MISMATCH: 'The key, salt, digest or position does not match the commitment on the ledger. The sealed key belongs to a different section.',
  SECTION_CHUNK_MISMATCH: 'A chunk does not match the commitment: it is damaged, swapped or out of order. Fetch it from another vault.',
  SECTION_TRUNCATED: 'The stream ended before the last chunk. Resume from the chunk named in the details.',
  SECTION_EXTRA_CHUNK: 'The stream continued after the last chunk. Its source is faulty.',
  SECTION_DECRYPT_FAILED: 'A chunk matches the commitment but cannot be decrypted with this key. The record\'s writer encrypted it incorrectly.',
  SECTION_DIGEST_MISMATCH: 'The plaintext does not match the commitment. Discard everything that was read.',
  SEAL_INPUT_INVALID: 'The recipient\'s key or the data to seal has the wrong length or form. Correct the input.',
  SEAL_OPEN_FAILED: 'The sealed data cannot be decrypted. It is for another key or request, or it was altered.',
  DETAILS_NOT_RECIPIENT: 'The sealed details were not sealed to this key.',
  DETAILS_HASH_MISMATCH: 'The sealed details do not match the hash in the decision on the ledger.',
  DETAILS_MALFORMED: 'The sealed details were decrypted, but are not valid audit details.',
  MASK_KEY_INVALID: 'A contributor to a joint release sent a small-order public key, which gives no secrecy. Leave it out of the next request, and ask it why.',
  MASK_INPUT_INVALID: 'The counts and masks of a joint release differ in length or are too long. Try a coarser definition.',
  LINKAGE_POINT_INVALID: 'A site in a linkage query sent an invalid group element or the identity, so nothing was counted. Ask that site why.',
  LINKAGE_POINT_TWICE: 'A ciphertext appears twice in a linkage query, so it was copied and nothing was counted. Ask the site why.',
  LINKAGE_KEY_UNPROVEN: 'A site in a linkage query did not prove that it owns its key, so nothing was submitted. It may be trying to decrypt the other sites\' input.',
  LINKAGE_TAGGED: 'A person appears more often than there are sites, so the result is withheld. Find the site that entered duplicates: it may be probing who else knows that person.',
  LINKAGE_TOO_LARGE: 'The lists of this linkage query would be too long. Use fewer people, fewer sites or a larger epsilon, which needs fewer dummy entries.',
} as const

export type PrivacyErrorCode = keyof typeof PRIVACY_ERRORS

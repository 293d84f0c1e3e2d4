/** Codes of primitives/: formats, proofs and certificates. What each means; what to do next. docs/errors.md is generated from this table. */
export const PRIMITIVES_ERRORS = {
  INVARIANT_BROKEN: 'An internal invariant failed, and the process exits before it writes anything more. This is a bug; please report it with the stack trace.',

  CODEC_TOO_LARGE: 'The input exceeds the size limit in the details. Split the content.',
  CODEC_MALFORMED: 'The bytes cannot be decoded; the details give the position. Encode them with the SDK.',
  CODEC_VALUE_INVALID: 'A value does not match its schema. Correct the field named in the details.',
  CODEC_NOT_CANONICAL: 'The bytes are not the canonical encoding of their value. Encode them again with the SDK.',

  TX_VERSION_UNKNOWN: 'The transaction has a version that this node does not know. Update the node or the client.',
  TX_SIGNATURES_MISMATCH: 'The signatures do not match the signers in the transaction body. Give one signature per signer, in the same order.',
  TX_KEY_UNKNOWN_ALGORITHM: 'A signer names a signature algorithm other than Ed25519 (1).',

  SIGNATURE_SELF_TEST_FAILED: 'This build\'s signature library does not follow ZIP215. Do not run it: the node would diverge from the others.',

  REQUEST_AUTH_INVALID: 'The `auth` of a private read is not a valid signed request. Create it with the SDK.',
  REQUEST_PARAMS_INVALID: 'The parameters of a signed request have no canonical JSON form. Remove floats, integers beyond 2^53 and non-JSON values.',

  GENESIS_INVALID: 'The genesis file is invalid, for example through duplicate ids, a bad certification or a limit out of range. The details name the rule.',

  POLICY_INVALID: 'The policy does not parse, does not fit the schema or exceeds a limit. Nothing was proposed or voted. Correct the line and rule named, and run `stele policy check`.',

  CERTIFICATE_VERSION_UNKNOWN: 'The certificate has a version that this verifier does not know. Update the verifier.',
  CERTIFICATE_WRONG_MEMBER_SET: 'The certificate comes from a different member set than the verifier expects. Compare the genesis files.',
  CERTIFICATE_SIGNER_UNKNOWN: 'A signer of the certificate is not a voter at this height. Do not trust the certificate.',
  CERTIFICATE_SIGNER_TWICE: 'The certificate lists a signer twice, or its signers are out of order. Do not trust the certificate.',
  CERTIFICATE_TOO_FEW: 'The certificate has too few attestations to prove finality. The block may become final later; fetch a new proof.',
  CERTIFICATE_SIGNATURE_INVALID: 'An attestation in the certificate does not verify. Do not trust its source.',

  HISTORY_INVALID: 'A step in the membership history does not follow from the previous member set. Fetch the history from another node.',
  HISTORY_INCOMPLETE: 'No member set is known for the epoch and height of the proof. Fetch the membership history up to that height.',
  RECOVERY_INVALID: 'The recovery statement is inconsistent with itself or with the previous member set, and cannot be used. The details name the rule.',
  RECOVERY_TOO_FEW: 'Too few members have signed the recovery statement. Collect more signatures; the details list who signed and who is eligible.',
  RECOVERY_SIGNATURE_INVALID: 'A member signed the recovery statement twice, or the key is not that member\'s governance key. Nothing was signed or opened. Check the member number and the keystore.',

  DIRECTORY_INVALID: 'The staff directory is malformed, or is not signed with the member\'s operator key. A name or title is one line of 1 to 100 characters.',
  DIRECTORY_TOO_LARGE: 'A document of the staff directory would exceed 4,000 entries or 448 KiB. A node of release 0.2.0 holds only one document: upgrade it. Otherwise delete people who left long ago with `stele staff remove --forget`.',
  DIRECTORY_NOT_STAFF: 'A directory lists only staff accounts that its institution enrolled, and never patients. Check the account id.',
  DIRECTORY_NOT_LISTED: 'The staff directory has no entry for this account. See `stele staff list`.',
  DIRECTORY_STALE: 'Another change to the staff directory came first. Repeat yours.',
  DIRECTORY_KEY_CHANGED: 'The operator key has changed since the staff directory was signed. Check the entries with `stele staff list`, then run `stele staff publish`.',
  DIRECTORY_TOO_FEW_COPIES: 'A majority of the nodes must store a staff directory. Repeat the change when more nodes are up and run a version that has directories.',

  EVIDENCE_INVALID: 'The two statements are not evidence of equivocation: they are identical, concern different positions, or are not both signed by the node.',

  STATE_KEY_INVALID: 'A state key does not match its table; the details name the part. See docs/reference/spec.',

  PROOF_VERSION_UNKNOWN: 'The proof or its header has a version that this verifier does not know. Update the verifier.',
  PROOF_WRONG_CHAIN: 'The proof belongs to another chain. Check which genesis file was given.',
  PROOF_WRONG_BLOCK: 'The certificate, header and receipt refer to different blocks. Do not trust the proof.',
  PROOF_NOT_AN_ANCESTOR: 'The receipt\'s block is not an ancestor of the certified block. Do not trust the proof.',
  PROOF_LEAF_NOT_IN_BLOCK: 'The receipt is not in the block it names, so one of them was altered. Do not trust the proof.',
  PROOF_EMPTY: 'The proof bundle has neither a receipt nor a state proof. Ask the node for one of them.',
  PROOF_DIGEST_MISMATCH: 'The proof bundle was changed or damaged after it was written. Fetch it again.',
  PROOF_OTHER_ANCHOR: 'The proof bundle starts from a different trust anchor (genesis or a checkpoint) than the verifier. Fetch a bundle for the anchor you hold.',
  PROOF_INCOMPLETE: 'The proof omits state rows that it needs, or mixes rows of different states. Ask another node.',
  PROOF_STATE_INVALID: 'The state proof does not lead to its block\'s state root, so the value, key or path was altered. Do not trust the proof.',
} as const

export type PrimitivesErrorCode = keyof typeof PRIMITIVES_ERRORS

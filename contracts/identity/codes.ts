export const IDENTITY_CODES = {
  CALLER_NOT_INSTITUTION: 'only a member institution\'s own account may make this call',
  CALLER_NOT_ENROLLER: 'only the institution that enrolled the account may make this call; if it has left the network, any other can suspend and resume the account, but cannot remove its keys',
  ACCOUNT_NOT_FOUND: 'the account named in the arguments does not exist',
  ACCOUNT_NOT_SUSPENDABLE: 'an institution\'s own account cannot be suspended; propose a membership change instead',
  ACCOUNT_NOT_SUSPENDED: 'an institution can remove keys only from a suspended account; suspend it first, or let its owner remove them',
  SUSPENDED_BEFORE: 'an institution that did not enrol the account can suspend it only once; ask another institution',
  KEY_ALGORITHM_UNKNOWN: 'the signing key names an algorithm other than Ed25519 (1)',
  KEY_EXISTS: 'the account already has this key',
  KEY_NOT_FOUND: 'the account does not have this key',
  KEY_LAST: 'the last key of its kind cannot be removed; add the new key first, then remove the old one in a later block',
  KEYS_TOO_MANY: 'the account has the maximum number of keys of this kind; remove one first',
  SEQ_TOO_LOW: 'the sequence number (seq) must be higher than the last one that the account used for a consent or key change',
  SEQ_TOO_HIGH: 'the sequence number (seq) is more than 65,536 above the last one',
  ATTRIBUTE_VALUE_UNKNOWN: 'the value is not allowed for this attribute, or is not a member number',
  ATTRIBUTE_NOT_FOUND: 'this member has not certified the attribute',
  UNTIL_PASSED: 'the certification must end in the future (by block time)',
} as const

export const IDENTITY_V2_CODES = {
  ACCOUNT_CLAIMED: 'the account already has keys; a patient who has lost them needs a recovery',
  GROUPS_TOO_MANY: 'the account is already in 32 groups; remove it from one first',
} as const

export const LINK_CODES = {
  ACCOUNT_NOT_PERSON: 'only accounts of clinicians, researchers and auditors can be linked',
  LINK_TO_ITSELF: 'a link needs two different accounts',
  LINKS_TOO_MANY:
    'an account has at most 7 links, former ones included; remove one with the governance key',
  LINK_NOT_FOUND: 'the accounts are not linked; an administrator must link them first',
  LINK_APPROVAL_INVALID:
    "the approval is not signed with the member's governance key, or an account was unlinked since",
} as const

export const READ_BACK_CODES = {
  READ_BACK_NOT_APPROVED:
    'the governance key has not approved this account for read-back; run `stele identity read-back approve`',
  READ_BACK_INSTITUTION:
    "an institution's own account cannot read back; enrol an account for the system that needs it",
  READ_BACK_APPROVAL_STALE:
    "the account's keys or approvals have changed since this approval was signed; check the account, and approve it again",
  READ_BACK_SIGNATURE_INVALID: "the approval is not signed with the member's governance key",
} as const

export const MERGE_CODES = {
  MERGE_INVALID:
    'a merge needs two different patient accounts of the calling institution that are not erased, and only a patient answers one',
  MERGES_TOO_MANY:
    'at most 32 accounts can be merged, and at most 8 merges of one account can wait for agreement',
  MERGE_REVISION_STALE:
    'a merge of the account was undone or declined since this was signed; check it and sign again',
  KEPT_REFUSALS_TOO_MANY:
    'an account would keep more than 128 refusals of other accounts; release, revoke or sign some again first',
  RESTATEMENT_INVALID:
    "each refusal must be the sender's, and each copy a refusal that a merged account signed itself, both in their newest version",
  RELEASE_NOT_APPROVED:
    "only the account itself, or its institution with the governance key's approval, can release these refusals",
} as const

export const INVITER_CODES = {
  CONFIRMER_INVALID:
    "an officer of the account's institution must confirm it, and needs the governance key unless independent of the account and its inviter",
} as const

/** For the calls of other contracts that need two people. */
export const SECOND_PERSON_CODES = {
  PERSON_UNCONFIRMED:
    'this needs two people, and an invited colleague counts as the inviter until confirmed; ask another officer to approve, or have the colleague confirmed under Approvals, by an independent officer or with the governance key',
} as const

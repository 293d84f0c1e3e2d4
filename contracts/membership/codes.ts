export const MEMBERSHIP_CODES = {
  CALLER_NOT_MEMBER: 'only the account of an active member institution may make this call',
  PROPOSAL_OPEN: 'another proposal is open: vote on it, or wait until it is withdrawn or expires',
  PROPOSER_WAITS: 'this member must wait a day before proposing again, because its last proposal was rejected, or was its second within a day to be withdrawn or expire; other members can propose now',
  CHANGE_UNDER_WAY: 'an accepted change is still in progress; wait, or withdraw it while its new node is still catching up',
  PROPOSAL_UNKNOWN: 'no proposal has this id',
  PROPOSAL_CLOSED: 'the proposal was decided or withdrawn, has expired, or is too late for its activation height',
  NOT_PROPOSER: 'only the proposer can withdraw a proposal; if a new node does not catch up, any member can, one day after the proposal was accepted',
  ALREADY_VOTED: 'the member has already voted on this proposal, and a vote cannot be changed',
  BALLOT_INVALID: 'the ballot is not signed with the member\'s governance key',
  UNTIL_INVALID: 'a proposal must expire in the future (by block time), at most 30 days ahead',
  MEMBER_UNKNOWN: 'no active member has this number',
  NODE_NOT_VOTER: 'no voting node of this member has this number',
  NUMBER_NOT_NEXT: 'a new member or node must use the next free number; look it up with `stele member list` and certify the node again',
  NAME_TAKEN: 'a member of this name exists or has existed',
  KEY_TAKEN: 'a key is already in use by this or another member or node',
  CERTIFICATION_INVALID: 'the node\'s keys are not certified by the member\'s governance key under these numbers',
  NOTHING_CHANGES: 'the proposal changes nothing',
  LAST_VOTER: 'the last voting node cannot be removed, because the chain would stop permanently',
  VOTERS_TOO_MANY: 'the chain already has the maximum number of voting nodes',
  PARAMETERS_INVALID: 'a parameter is out of range, or the policy names an unknown purpose or role',
  PARAMETER_FIXED: 'lifetimeMsMax cannot change after genesis, because the table of recent transactions depends on it',
  ACTIVATION_INVALID: 'the contract must exist, its versions must be activated in ascending order, and the height must be at least 100 blocks ahead',
  ACTIVATION_UNKNOWN: 'this contract version is not scheduled for activation, or is already active and cannot be deactivated',
  ADDRESSES_INVALID: 'an address record needs version 1, https origins in their shortest form, and DER certificates',
} as const

export const MEMBERSHIP_V5_CODES = {
  TERMS_INVALID: 'only a removal or a replacement can be planned, and only a removal names a successor, which must be another member that stays',
  SUCCESSOR_KEY_MISSING: 'the ballot of the successor must name its recovery key; vote with `stele member vote` while your custodian runs',
  PLAN_CHANGED: 'this proposal is no planned change that waits, or the confirmation is out of date; see `stele member list`',
} as const

export const MEMBERSHIP_V6_CODES = {
  REBUILD_INVALID: 'a rebuild needs at least four members, and another member must send it',
  REQUEST_USED: 'this request has been proposed before; the member must run `stele restore` again, which signs a new one',
} as const

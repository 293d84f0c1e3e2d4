/** Codes of the runtime in receipts: the transaction is in a block and had no effect. */
export const RUNTIME_CODES = {
  OK: 'the call took effect',
  CONTRACT_UNKNOWN: 'no contract with this name is active at this height; check the name against `rpc.discover`',
  CALL_UNKNOWN: 'the contract has no such call; check the name against `rpc.discover`',
  ARGS_INVALID: 'the argument bytes are not the canonical encoding of the call\'s schema; `argsFault` in the result of `tx_send` names the wrong argument',
  CALL_ABORTED: 'the call hit a defect in its contract and had no effect; report the transaction id to your node\'s operator',
} as const

/** Codes of authorisation: the transaction may not stand in a block. A block holding one is refused as a whole. */
export const AUTHORISATION_CODES = {
  TX_WRONG_CHAIN: 'the transaction is for another chain; sign it again for this one',
  TX_EXPIRED: 'the transaction has expired (block time is past validUntil); sign a new one',
  TX_VALID_TOO_FAR: 'validUntil is further ahead of block time than the chain allows; wait, or sign with an earlier validUntil',
  TX_REPLAYED: 'this transaction is already in the chain; fetch its receipt',
  TX_WINDOW_FULL: 'the table of recent transactions is full; try again in a minute',
  TX_COST_TOO_HIGH: 'the transaction exceeds the cost limit of a whole block; split it',
  TX_ABORTED: 'the call hit a defect in its contract, so no block can hold it; report the transaction id to your node\'s operator',
  ACCOUNT_UNKNOWN: 'the account does not exist at this height; wait until its enrolment is committed',
  ACCOUNT_SUSPENDED: 'the account is suspended; its institution can resume it',
  ACCOUNT_LIMITED: 'a coin account or an anonymous account cannot send this call; use your own account',
  SIGNER_NOT_ACTIVE: 'the signing key is not an active key of the account at this height',
} as const
export type AuthorisationCode = keyof typeof AUTHORISATION_CODES

const PASSING: ReadonlySet<AuthorisationCode> = new Set<AuthorisationCode>(['TX_VALID_TOO_FAR', 'TX_WINDOW_FULL', 'ACCOUNT_UNKNOWN', 'ACCOUNT_SUSPENDED', 'SIGNER_NOT_ACTIVE'])

/** True when a later block may heal the fault while the transaction lives: a proposer keeps such a transaction back instead of dropping it. */
export function isPassing(code: AuthorisationCode): boolean {
  return PASSING.has(code)
}

/** Codes for a whole block that a follower refuses, besides the authorisation codes. */
export const BLOCK_CODES = {
  BLOCK_COST_EXCEEDED: 'the block\'s transactions cost more than the chain allows; the proposer is at fault',
  BLOCK_CHANGE_DUE: 'an accepted membership change must first be activated in a block of its own; the proposer is at fault',
  BLOCK_CHANGE_MISSING: 'the block activates a membership change, but none is pending; the proposer is at fault',
  BLOCK_TIME_BEFORE_PARENT: 'the block\'s time is earlier than its parent\'s; the proposer is at fault',
} as const
export type BlockCode = keyof typeof BLOCK_CODES | AuthorisationCode

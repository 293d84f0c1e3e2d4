import { access } from './access/contract.ts'
import { anonymization } from './anonymization/contract.ts'
import { consent } from './consent/contract.ts'
import { identity } from './identity/contract.ts'
import { membership } from './membership/contract.ts'
import { PROTOCOLS } from './protocols.ts'
import { recordsContract } from './records/contract.ts'
import type { Contract } from './runtime/contract.ts'
import { Registry } from './runtime/registry.ts'

/** The versions that are in force from genesis. Old blocks replay on them, so this list does not change. */
const FROM_GENESIS: readonly Contract[] = [identity, consent, recordsContract, access, anonymization, membership]

/** Later versions and new contracts. Each waits until the members activate it by a vote, so that nodes can be updated one after the other. */
const BY_VOTE: readonly Contract[] = PROTOCOLS

/** The contracts of this build. `dormant`: further versions that wait for a vote, for tests. */
export function builtInRegistry(dormant: readonly Contract[] = []): Registry {
  return new Registry(FROM_GENESIS.map((contract) => ({ contract, fromHeight: 0n })), [...BY_VOTE, ...dormant])
}

export * from './access/recheck.ts'
export * from './access/sources.ts'
export * from './consent/read.ts'
export * from './identity/accounts.ts'
export * from './identity/visibility.ts'
export * from './membership/activation.ts'
export * from './membership/genesis.ts'
export * from './membership/members.ts'
export type { Roster, Stage } from './membership/tables.ts'
export * from './membership/validity.ts'
export * from './records/read.ts'

export { abortCauseOf } from './runtime/aborts.ts'
export type { Pacing, TimeLimit } from './runtime/cost-shares.ts'
export { annotationsOf } from './runtime/annotations.ts'
export { authorise } from './runtime/authorise.ts'
export type { Authorisation, AuthorisationBlock, AuthorisationSources } from './runtime/authorise.ts'
export { AUTHORISATION_CODES, BLOCK_CODES, isPassing, RUNTIME_CODES } from './runtime/codes.ts'
export type { AuthorisationCode, BlockCode } from './runtime/codes.ts'
export { executeActivation, executeBlock, executeRecovery, proofsOf, proposeBlock } from './runtime/execute.ts'
export type { BlockOutcome, ExecutionBlock, ExecutionPorts, Proposal } from './runtime/execute.ts'
export type { StateStore, StateView, Verified } from './runtime/ports.ts'
export type { Caller, Contract, ProofRight } from './runtime/contract.ts'
export { Registry } from './runtime/registry.ts'
export type { VotedVersion } from './runtime/registry.ts'
export { ReplayWindow, WindowLayer } from './runtime/replay-window.ts'
export type { ReplayView, WindowBlock, WindowContent } from './runtime/replay-window.ts'
export { readerOf } from './runtime/table.ts'
export type { Reader } from './runtime/table.ts'

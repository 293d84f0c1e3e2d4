/** Turns the members' votes into read-back approvals, when a network reaches or skips protocol 3. */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  confirmationText,
  isConfirmationText,
  STAGED_UNTIL,
} from '../../primitives/calls/read-back.ts'
import { AUTHORITY_PROTOCOL, PROTOCOL_CONTRACT } from '../../primitives/protocol.ts'
import { readGovernance } from '../membership/members.ts'
import { protocolAt } from '../membership/protocol.ts'
import { ballots, members, proposalList, proposals } from '../membership/tables.ts'
import type { Reader, Writer } from '../runtime/table.ts'
import { groups } from './groups.ts'
import { readBackUpgrades } from './read-back.ts'

/** The groups of an institution's own account that name the accounts which it confirms. */
export const stagedIds = (reader: Reader, institution: Uint8Array): Uint8Array[] =>
  (reader.get(groups, institution) ?? [])
    .filter(({ until }) => until === STAGED_UNTIL)
    .map(({ group }) => group)

/** Undefined on a network that began with this protocol. */
function upgradeProposal(reader: Reader, protocol: number): Uint8Array | undefined {
  for (let at = readGovernance(reader).proposals - 1; at >= 0; at--) {
    const id = reader.get(proposalList, at)!
    const { state, change } = reader.get(proposals, id)!
    if (state !== 'passed' || change.kind !== 'activate') continue
    const { contract, version } = change.value
    if (contract === PROTOCOL_CONTRACT && version === protocol) return id
  }
  return undefined
}

/**
 * A member whose ballot confirms no list keeps its whole group for now. If the staged list differs
 * from the one in the ballot, the operator key has changed it since, and no account is confirmed.
 */
export function adoptConfirmedAccounts(writer: Writer, height: bigint): void {
  if (protocolAt(writer, height - 1n) >= AUTHORITY_PROTOCOL) return
  const proposal = upgradeProposal(writer, protocolAt(writer, height))
  if (proposal === undefined) return
  for (let member = 1; member < readGovernance(writer).nextMember; member++) {
    const { account } = writer.get(members, member)!
    const staged = stagedIds(writer, account)
    if (staged.length > 0) {
      const others = writer.get(groups, account)!.filter(({ until }) => until !== STAGED_UNTIL)
      writer.put(groups, [account], others)
    }
    const ballot = writer.get(ballots, proposal, member)
    if (ballot === undefined || ballot.text === null || !isConfirmationText(ballot.text)) {
      writer.put(readBackUpgrades, [member], { height, confirmed: null })
      continue
    }
    const confirmed = equalBytes(ballot.text, confirmationText(staged)) ? staged : []
    writer.put(readBackUpgrades, [member], { height: ballot.height, confirmed })
  }
}

// A key recovery of member 1 with the production delay, and a vote on a new node, in a contract world.
import { RECOVERY_TIMES } from '../../../contracts/charts/custody.ts'
import { recoveries, recoveryDelay } from '../../../contracts/charts/tables.ts'
import { executeActivation, readGovernance } from '../../../contracts/index.ts'
import { pendingStep } from '../../../contracts/membership/activation.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { keyRecoveryBytes } from '../../../primitives/calls/charts/charts.ts'
import { ballotBytes } from '../../../primitives/calls/membership.ts'
import { recoveryApproval } from '../../../primitives/calls/recovery-approval.ts'
import { nodeCertificationBytes } from '../../../primitives/genesis.ts'
import { signerOf } from '../contract-world.ts'

function send(world, member, ...call) {
  const { code, tx } = world.call(world.institution(member), ...call)
  if (code !== 'OK') throw new Error(`${call[1]}: ${code}`)
  return tx
}

/** Returns the text that approves it. */
export function announceRecovery(world, key) {
  writerOf(world.state).put(recoveryDelay, [], RECOVERY_TIMES.delayMs)
  const number = (world.reader.get(recoveries, 1)?.number ?? 0) + 1
  const signature = signerOf('governance 1').sign(keyRecoveryBytes(world.chain, 1, number, key))
  send(world, 1, 'charts', 'startRecovery', { number, key, signature })
  return recoveryApproval(world.chain, 1, number, key)
}

/** Each ballot is `[voter, text, vote]`. Returns the proposal. */
export function voteOnReplacement(world, ballots, member = 1) {
  const keys = {
    node: readGovernance(world.reader).nextNode,
    transportKey: signerOf('new transport').publicKey,
    attestationKey: signerOf('new attestation').publicKey,
  }
  const certification = signerOf(`governance ${member}`).sign(
    nodeCertificationBytes({ member, ...keys }),
  )
  const value = { member, old: member, node: { ...keys, addresses: [], certification } }
  const args = { change: { kind: 'replace', value }, until: world.timeMs + 3_600_000n }
  const proposal = send(world, member, 'membership', 'propose', args)
  for (const [voter, text, vote = 'yes'] of ballots) {
    const ballot = { proposal, vote, reason: 'agreed', text }
    const signature = signerOf(`governance ${voter}`).sign(ballotBytes(world.chain, ballot))
    send(world, voter, 'membership', 'vote', { ballot, signature })
  }
  activate(world)
  return proposal
}

/** Carries out the change that the members have decided. */
export function activate(world) {
  while (pendingStep(world.reader) !== undefined) {
    const { state, registry, timeMs } = world
    const block = { height: ++world.height, timeMs, parentTimeMs: timeMs, chainId: world.chain }
    executeActivation(
      { state, registry, window: world.window.layer(), verified: () => false },
      block,
    )
  }
}

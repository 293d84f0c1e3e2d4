// Votes on a Cedar policy in a chain in memory.
import { readerOf } from '../../../contracts/index.ts'
import { versionInForce } from '../../../contracts/policy/in-force.ts'
import { ballotBytes } from '../../../primitives/calls/membership.ts'
import { certificateQuorum } from '../../../primitives/member-set.ts'
import { parsePolicyFile } from '../../../primitives/policy/policy-file.ts'
import { signerOf } from '../contract-world.ts'

export function proposeIn(world, member, source, changes = {}) {
  return world.call(world.institution(member), 'policy', 'propose', {
    policy: parsePolicyFile(source).policy,
    replaces: versionInForce(readerOf(world.state)),
    until: world.timeMs + 60_000n,
    ...changes,
  })
}

export function voteIn(
  world,
  member,
  proposer,
  proposal,
  vote = 'yes',
  key = `governance ${member}`,
) {
  const ballot = { proposal, vote, reason: 'agreed', text: null }
  const signature = signerOf(key).sign(ballotBytes(world.chain, ballot))
  return world.call(world.institution(member), 'policy', 'vote', { proposer, ballot, signature })
}

/** Puts a policy file in force. */
export function enactIn(world, source) {
  const { tx } = proposeIn(world, 1, source)
  for (let member = 1; member <= certificateQuorum(world.genesis.members.length); member++) {
    const { code } = voteIn(world, member, 1, tx)
    if (code !== 'OK') throw new Error(code)
  }
}

// Switches a feature on in a contract world, by the votes of three members.
import { features } from '../../../contracts/features/tables.ts'
import { readerOf } from '../../../contracts/index.ts'
import { changeId, yesBallot } from '../../../primitives/calls/features.ts'
import { signerOf } from '../contract-world.ts'

export const ballotBy = (world, member, id) =>
  signerOf(`governance ${member}`).sign(yesBallot(world.chain, id))

export const voteBy = (world, member, change, signer = member) =>
  world.call(world.institution(member), 'features', 'vote', {
    change,
    signature: ballotBy(world, signer, changeId(change)),
  })

export function setFeature(world, kind, value, on = true) {
  const revision = (readerOf(world.state).get(features, kind)?.revision ?? 0) + 1
  for (const member of [1, 2, 3]) {
    const { code } = voteBy(world, member, { revision, on, settings: { kind, value } })
    if (code !== 'OK') throw new Error(code)
  }
}

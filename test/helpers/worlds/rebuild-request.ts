// Builds the request of a member that has only its governance key left, for a chain in memory.
import { readGovernance, readMember } from '../../../contracts/index.ts'
import { rebuildBytes } from '../../../primitives/calls/rebuild.ts'
import { nodeCertificationBytes } from '../../../primitives/genesis.ts'
import { bytes32, signerOf } from '../contract-world.ts'

export const NEW_OPERATOR = signerOf('rebuilt operator')

export function rebuildRequest(world, member, changes = {}) {
  const governance = signerOf(`governance ${member}`)
  const keys = {
    node: readGovernance(world.reader).nextNode,
    transportKey: signerOf('rebuilt transport').publicKey,
    attestationKey: signerOf('rebuilt attestation').publicKey,
  }
  const certification = governance.sign(nodeCertificationBytes({ member, ...keys }))
  const node = { ...keys, addresses: ['/dns4/own.example/tcp/8603'], certification }
  const request = {
    replacement: { member, old: readMember(world.reader, member).nodes[0], node },
    operator: { operatorKey: NEW_OPERATOR.publicKey, operatorSealKey: bytes32('rebuilt seal') },
    text: null,
    until: world.timeMs + 7n * 86_400_000n,
    ...changes,
  }
  return { request, signature: governance.sign(rebuildBytes(world.chain, request)) }
}

import { join } from 'node:path'
import { nodeCertificationBytes } from '../primitives/genesis.ts'
import type { GenesisMember } from '../primitives/genesis.ts'
import { createSigner } from '../primitives/signature.ts'
import { sealPublicKey } from '../privacy/seal.ts'
import type { KdfParameters } from './format.ts'
import { newSeed, readKeys, signPublicKey, writeKeys } from './keys.ts'
import type { GovernanceKeys, NodeKeys, OperatorKeys } from './keys.ts'
import { eachPassphrase, type KeyPassphrases } from './member-keys.ts'

/** The key files that each kind of renewal makes. */
export const RENEWED_FILES = { node: ['node.json'], member: ['governance.json', 'operator.json'] } as const

export interface CardPlan {
  /** Folder with the institution's present governance.json, operator.json and node.json. */
  readonly from: string
  /** Holds governance.json instead of `from`. Only new node keys need it. */
  readonly offline?: string | undefined
  /** Gets the new key files; the others stay where they are. */
  readonly out: string
  /** `node`: new transport and attestation keys (another node, or a rotation); `member`: new governance and operator keys. */
  readonly renew: 'node' | 'member'
  readonly member: number
  readonly node: number
  readonly name: string
  readonly addresses: readonly string[]
  readonly passphrase: string | KeyPassphrases
  readonly cost?: KdfParameters
}

/** Makes the new keys of an institution that takes part already, and its card: what it hands to the members to propose the change. Throws KEYSTORE_*. */
export async function createCard({ from, offline, out, renew, member, node, name, addresses, passphrase, cost }: CardPlan): Promise<GenesisMember> {
  const of = eachPassphrase(passphrase)
  const present = (): Promise<GovernanceKeys> => readKeys(join(offline ?? from, 'governance.json'), 'governance', of.governance)
  const [governance, operator] = renew === 'member'
    ? [{ governance: newSeed() }, { sign: newSeed(), seal: newSeed() }]
    : [await present(), await readKeys(join(from, 'operator.json'), 'operator', of.operator)]
  const keys = renew === 'node' ? { transport: newSeed(), attestation: newSeed() } : await readKeys(join(from, 'node.json'), 'node', of.node)
  if (renew === 'member') {
    await writeKeys(join(out, 'governance.json'), 'governance', governance, of.governance, cost)
    await writeKeys(join(out, 'operator.json'), 'operator', operator, of.operator, cost)
  } else await writeKeys(join(out, 'node.json'), 'node', keys, of.node, cost)
  return cardOf({ member, node, name, addresses }, governance, operator, keys)
}

/** The public keys, with the node certified by the governance key. */
export function cardOf({ member, node, name, addresses }: Pick<CardPlan, 'member' | 'node' | 'name' | 'addresses'>, governance: GovernanceKeys, operator: OperatorKeys, keys: NodeKeys): GenesisMember {
  const publicKeys = { transportKey: signPublicKey(keys.transport), attestationKey: signPublicKey(keys.attestation) }
  const certification = createSigner(governance.governance).sign(nodeCertificationBytes({ member, node, ...publicKeys }))
  return {
    member, name, governanceKey: signPublicKey(governance.governance), operatorKey: signPublicKey(operator.sign), operatorSealKey: sealPublicKey(operator.seal),
    nodes: [{ node, ...publicKeys, addresses: [...addresses], certification }],
  }
}

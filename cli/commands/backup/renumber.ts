/** Gives a restored folder whose node never started another number, and new node keys. */
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceSetting } from '../../../host/durable-file.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { newSeed, readKeys, writeKeys, type OperatorKeys } from '../../../keystore/keys.ts'
import { cardOf } from '../../../keystore/member-card.ts'
import { memberFileText, readMemberFile } from '../../support/member-file.ts'

export interface RenumberKeys {
  readonly governance: Uint8Array
  readonly operator: OperatorKeys
  readonly nodePassphrase: string
}

/** The card is written last. Until then its number is the spent one, so the next run starts over. */
export async function renumber(folder: string, node: number, given: RenumberKeys): Promise<void> {
  const { governance, operator, nodePassphrase } = given
  const cardPath = join(folder, 'member.json')
  const keysPath = join(folder, 'node.json')
  const { member, name, nodes } = readMemberFile(cardPath)
  // A mistyped passphrase must not lock the new keys.
  await readKeys(keysPath, 'node', nodePassphrase)
  const keys = { transport: newSeed(), attestation: newSeed() }
  await rm(`${keysPath}.next`, { force: true })
  await writeKeys(`${keysPath}.next`, 'node', keys, nodePassphrase)
  await rename(`${keysPath}.next`, keysPath)
  await setYamlValue(join(folder, 'config.yaml'), ['node'], node)
  const { addresses } = nodes[0]!
  const card = cardOf({ member, node, name, addresses }, { governance }, operator, keys)
  await replaceSetting(cardPath, memberFileText(card))
}

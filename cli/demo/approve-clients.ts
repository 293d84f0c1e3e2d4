/** Approves the `readBack` clients of a development gateway, as a member's operator would. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { approveReadBack, listReadBack } from '../../client/actions/staff/read-back.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import type { GatewayConfig } from '../../gateway/config/config.ts'
import { readBackClients } from '../../gateway/auth/read-back-clients.ts'
import { writeDurably } from '../../host/durable-file.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { readGovernanceKey } from '../../keystore/governance-key.ts'
import { toHex } from '../../primitives/bytes.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import { createSigner } from '../../primitives/signature.ts'

/** The ids of the clients that were handled, so that a restart needs no node and undoes nothing. */
const HANDLED = 'read-back-clients.json'

/** The member's node and custodian must run if the configuration has a new such client. */
export async function approveDevClients(
  config: GatewayConfig,
  masterKey: Uint8Array,
  isNewKey = false,
): Promise<void> {
  const custodianPath = config.file(config.custodian)
  const inFolder = (name: string): string => join(dirname(custodianPath), name)
  const path = inFolder(HANDLED)
  // Under a new key, every client has a new account.
  const handled: string[] =
    !isNewKey && existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : []
  const fresh = config.clients.filter(({ id, readBack }) => readBack && !handled.includes(id))
  if (fresh.length === 0) return
  const custodian = loadCustodianConfig(custodianPath)
  const passphrase = readFileSync(custodian.passphraseFile!, 'utf8').trim()
  const institution = await openInstitution(custodian, passphrase)
  try {
    const { client } = institution
    const { protocol, items } = await listReadBack(client)
    if (protocol < AUTHORITY_PROTOCOL) return
    const seed = await readGovernanceKey(inFolder('governance.json'), undefined, custodian)
    const governanceKey = createSigner(seed)
    const approvals = (await readBackClients({ ...config, clients: fresh }, masterKey, institution))
      .filter(({ account }) => items.every((item) => item.account !== toHex(account)))
      .map(({ account }) => approveReadBack(client, { account, governanceKey }))
    await Promise.all(approvals)
    await writeDurably(path, JSON.stringify([...handled, ...fresh.map(({ id }) => id)]))
  } finally {
    await institution.close()
  }
}

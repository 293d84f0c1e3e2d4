// A hospital's governance key file, as a file field takes it.
import { KEYSTORE_TEST_COST, sealJson } from '../../../keystore/keystore.ts'

export const PASSPHRASE = 'the hospital’s passphrase'
const SECRET = { governance: '07'.repeat(32) }
const sealed = await sealJson('stele-governance', {}, SECRET, PASSPHRASE, KEYSTORE_TEST_COST)

export const GOVERNANCE_FILE = {
  name: 'governance.json',
  mimeType: 'application/json',
  buffer: Buffer.from(sealed),
}

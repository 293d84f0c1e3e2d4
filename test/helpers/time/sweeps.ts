// Runs a gateway's sweeps in a test, and shows what they have left.
import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { Sweeper } from '../../../gateway/core/sweeper.ts'
import { deriveSecret, gatewayKeyOf } from '../../../gateway/database/key.ts'
import { folderRows } from '../../../gateway/database/rows.ts'
import { fileCipher } from '../../../storage/file-cipher.ts'

/** For a context without a node, which would have to confirm the time. */
export const expireValues = (context) => new Sweeper(context, { last: async () => '' }).expire()

/** Returns a function that decrypts these stores of a running gateway, without disturbing it. */
export async function storedText(configPath, stores) {
  const config = loadGatewayConfig(configPath)
  const key = await gatewayKeyOf(config, readFileSync(config.file('passphrase'), 'utf8').trim())
  const rows = folderRows(config.file(config.dataDir))
  return async () => {
    let text = ''
    for await (const { path, bytes } of rows.list({ has: (name) => !stores.includes(name) })) {
      if (!path.includes('/files/')) continue
      const { decrypt } = fileCipher(deriveSecret(key, `store ${path.split('/')[0]}`), 0xffff_ffff)
      text += Buffer.from(decrypt(basename(path), bytes).value)
    }
    return text
  }
}

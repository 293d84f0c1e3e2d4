/** Searches a decrypted backup for the secrets that it must not hold. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { CustodianKeys, openMasterKey } from '../../custodian/stores/master-key.ts'
import { openBackup, readBackup } from '../../node/backup/backup.ts'
import { itemSchema, type Item } from '../../node/backup/format.ts'
import { folderPlace } from '../../node/backup/backup-storage.ts'
import { encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { ObjectLog } from '../../storage/object-log.ts'

/** The encrypted files of a key store or share store. */
const filesIn = (folder: string): Buffer[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => /files\/\w\w\/\w{64}$/.test(path))
    .flatMap((path) => {
      try {
        return [readFileSync(join(folder, path))]
      } catch (error) {
        // The custodian is running, and a merge of its search index deletes files.
        if (errorCode(error) !== 'ENOENT') throw error
        return []
      }
    })

/** Its encrypted values, in files and in object logs. */
async function storedIn(folder: string): Promise<Uint8Array[]> {
  const values: Uint8Array[] = filesIn(folder)
  for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!path.endsWith('/objects')) continue
    const log = new ObjectLog({ directory: join(folder, path) })
    for await (const key of log.keys()) {
      const value = log.get(key)
      if (value !== undefined) values.push(value)
    }
  }
  return values
}

/** `disk` is the folder of an idle institution. Returns how many secrets of each kind it tried. */
export async function mustHoldNoKeys(
  location: string,
  backupPassphrase: string,
  disk: string,
): Promise<string> {
  const items: Uint8Array[] = []
  const backup = await openBackup(folderPlace(location), async () => backupPassphrase)
  const keep = async (item: Item) => void items.push(encode(itemSchema, item))
  await readBackup(backup, 'reading', () => {}, keep)
  const plain = Buffer.concat(items)
  const holds = (secret: Uint8Array): boolean =>
    [
      Buffer.from(secret),
      ...(['hex', 'base64'] as const).map((form) => Buffer.from(secret).toString(form)),
    ].some((form) => plain.includes(form))
  assert.ok(holds(readFileSync(join(disk, 'operator.json'))), 'the search finds what is there')

  const { dataDir, keystore } = loadCustodianConfig(join(disk, 'custodian.yaml'))
  const passphrase = readFileSync(join(disk, 'passphrase'), 'utf8').trim()
  const master = await openMasterKey(keystore, passphrase)
  const keys = new CustodianKeys({ directory: dataDir }, master)
  const recordKeys: Uint8Array[] = []
  for await (const { entries } of keys.packs.all())
    recordKeys.push(...entries.map(({ key }) => key))
  const tagKeys: Uint8Array[] = []
  for await (const { tagKey } of keys.tagKeys(assert.ifError)) tagKeys.push(tagKey)
  const secrets = {
    'record keys': recordKeys,
    'tag keys': tagKeys,
    'share files': await storedIn(join(disk, 'data', 'shares')),
    'custodian files': [...(await storedIn(dataDir)), readFileSync(keystore)],
    'other secrets': [master, Buffer.from(passphrase), readFileSync(join(disk, 'tls.key'))],
  }
  return Object.entries(secrets)
    .map(([kind, all]) => {
      assert.ok(all.length > 0, `there are ${kind} to search for`)
      assert.ok(!all.some(holds), `the backup holds no ${kind}`)
      return `${all.length} ${kind}`
    })
    .join(', ')
}

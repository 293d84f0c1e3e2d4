/**
 * Loads the gateway's master key from its folder or its database. It refuses to do so if `stele
 * gateway move`, which takes the data from the one to the other, is due or unfinished.
 */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { masterKeyIn, openMasterKey, sealNewMasterKey } from '../../keystore/master-key-file.ts'
import { decodeText } from '../../host/text.ts'
import type { KdfParameters } from '../../keystore/format.ts'
import { openJson } from '../../keystore/keystore.ts'
import { SteleError } from '../../primitives/error.ts'
import { hkdfSha256 } from '../../primitives/hmac.ts'
import type { GatewayConfig } from '../config/config.ts'
import { query } from './connection.ts'
import type { DatabaseRows } from './database-rows.ts'
import { folderRows, withDatabase } from './rows.ts'

export const KEY = 'key.json'
/** Holds the key file during a move, and becomes `KEY` in its last step. */
export const MOVING_KEY = 'moving-key.json'
/** Starts the key file of a moved folder, which no release can then open. */
export const MOVED = 'This folder was moved into PostgreSQL.\n'

export const deriveSecret = (masterKey: Uint8Array, label: string): Uint8Array =>
  hkdfSha256(masterKey, Buffer.from('stele/gateway/v1'), label)

export const misplaced = (message: string): SteleError =>
  new SteleError({ code: 'GATEWAY_DATA_MISPLACED', message })

/**
 * Reads the text of the folder's key file, which after a move is a note that starts with `MOVED`.
 */
export async function folderKey({ file, dataDir }: GatewayConfig): Promise<string | undefined> {
  const bytes = await folderRows(file(dataDir)).get(KEY)
  return bytes && decodeText(bytes)
}

export const unlock = async (text: string, passphrase: string): Promise<Uint8Array> =>
  masterKeyIn((await openJson(text, passphrase)).secret, KEY)

/** Unlocks the master key, and creates its key file on the first start. */
export async function gatewayKeyOf(
  config: GatewayConfig,
  passphrase: string,
  cost?: KdfParameters,
): Promise<Uint8Array> {
  if (config.database) return withDatabase(config, (rows) => databaseKey(config, rows, passphrase))
  if ((await folderKey(config))?.startsWith(MOVED))
    throw misplaced(
      "this folder was moved into PostgreSQL; set `database` in the gateway's configuration",
    )
  const folder = config.file(config.dataDir)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  return openMasterKey(join(folder, KEY), passphrase, cost)
}

/**
 * Unlocks the database's key. An empty database gets a new one, unless the folder shows another.
 */
export async function databaseKey(
  config: GatewayConfig,
  rows: DatabaseRows,
  passphrase: string,
): Promise<Uint8Array> {
  const folderKeyFile = await folderKey(config)
  const isStillInFolder = folderKeyFile !== undefined && !folderKeyFile.startsWith(MOVED)
  if (isStillInFolder || (await rows.get(MOVING_KEY)))
    throw misplaced("the gateway's folder is not in the database yet; run `stele gateway move`")
  if (folderKeyFile === undefined && (await rows.get(KEY)) === undefined)
    await addFirstRow(rows, KEY, await sealNewMasterKey(passphrase))
  const storedKeyFile = await rows.get(KEY)
  if (storedKeyFile === undefined)
    throw misplaced(
      "the database lacks this gateway's key; correct `database`, or run `stele backup restore-gateway`",
    )
  return unlock(decodeText(storedKeyFile), passphrase)
}

/** Inserts a row, but only if the database is empty. */
export const addFirstRow = ({ pool }: DatabaseRows, path: string, text: string) =>
  query(
    pool,
    'INSERT INTO stele_rows SELECT $1, $2 WHERE NOT EXISTS (SELECT FROM stele_rows) ON CONFLICT DO NOTHING',
    [path, Buffer.from(text)],
  )

/** Lends the database's key file to `edit` as a file, and stores what that has become. */
export const editKeyFile = <T>(config: GatewayConfig, edit: (path: string) => Promise<T>) =>
  withDatabase(config, async (rows) => {
    const storedKeyFile = await rows.get(KEY)
    if (storedKeyFile === undefined)
      throw misplaced('the database has no key yet; start the gateway')
    const folder = await mkdtemp(join(tmpdir(), 'stele-'))
    try {
      await writeFile(join(folder, KEY), storedKeyFile, { mode: 0o600 })
      const result = await edit(join(folder, KEY))
      await rows.write([{ path: KEY, bytes: await readFile(join(folder, KEY)) }])
      return result
    } finally {
      await rm(folder, { recursive: true })
    }
  })

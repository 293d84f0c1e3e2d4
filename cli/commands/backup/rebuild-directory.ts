/**
 * Gives the node of a rebuilt member its staff directory. The node cannot fetch a copy that has a
 * former operator key, and without one the gateway would publish an empty directory over it.
 */
import { join } from 'node:path'
import { fetchParts } from '../../../client/staff/fetch-parts.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { MAIN, PARTS, type DirectoryFormat } from '../../../node/directory/directory-formats.ts'
import { DirectoryStore } from '../../../node/directory/directory-store.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { ed25519KeyId, type Signer } from '../../../primitives/signature.ts'
import { openPart, signPart } from '../../../primitives/staff-directory/staff-directory-parts.ts'
import {
  openDirectory,
  signDirectory,
} from '../../../primitives/staff-directory/staff-directory.ts'
import { sitePaths } from '../../setup/site.ts'
import type { Session } from './restore-session.ts'

/** One kind of document of a directory. */
interface Kind<D> {
  readonly format: DirectoryFormat
  open(chain: Uint8Array, bytes: Uint8Array): { readonly key: Uint8Array; readonly directory: D }
  sign(chain: Uint8Array, directory: D, operator: Signer): Uint8Array
}

/** The signed documents of a staff directory, in hex. */
export interface DirectoryCopies {
  readonly main: string | null
  readonly parts: readonly string[]
}

/** Fetches the own directory as the other member's node has it. */
export async function fetchCopies({ desk: { client, member } }: Session): Promise<DirectoryCopies> {
  const { directory: main, parts = [] } = await client.callSigned('directory_get', { member })
  return { main, parts: await fetchParts(client, member, parts, {}) }
}

/**
 * Signs again what `formerKey` has signed. A document with any other key is stored as it is, so
 * that the gateway asks for a check and `stele staff publish`. Safe to repeat until the node starts.
 */
export async function carryDirectory(
  session: Session,
  { main, parts }: DirectoryCopies,
  formerKey: string,
): Promise<void> {
  const { client, member } = session.desk
  const chain = client.chain.id
  const { dataDir, keystore } = loadConfig(sitePaths(session.options.dir).config)
  const { attestation: secret } = await readKeys(keystore, 'node', await session.nodePassphrase())

  async function store<D extends { readonly member: number; readonly sequence: number }>(
    { format, open, sign }: Kind<D>,
    copies: readonly string[],
  ): Promise<void> {
    const folder = join(dataDir, format.name)
    const held = new DirectoryStore({ format, folder, chain, secret }, silentLogger)
    await held.start()
    for (const copy of copies.map((each) => fromHex(each))) {
      const { key, directory } = open(chain, copy)
      if (directory.member !== member) continue
      const isFormer = toHex(ed25519KeyId(key)) === formerKey
      const signer = client.signer().signer
      const bytes = isFormer ? sign(chain, { ...directory, sequence: 1 }, signer) : copy
      await held.put({ ...format.open(chain, bytes), bytes })
    }
  }

  await store({ format: PARTS, open: openPart, sign: signPart }, parts)
  const mainCopies = main === null ? [] : [main]
  await store({ format: MAIN, open: openDirectory, sign: signDirectory }, mainCopies)
}

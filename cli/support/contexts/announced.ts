/** Lets commands use the members' announced addresses, from a copy beside the saved contexts. */
import { mkdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Client } from '../../../client/create-client.ts'
import { AddressBook } from '../../../institution/core/address-book.ts'
import { tlsFromEnvironment } from '../../../institution/core/node-transports.ts'
import { writeWhole } from '../../../host/durable-file.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { contextsPath } from './context-file.ts'
import { say } from '../output.ts'

const FRESH_MS = 60_000
const ONCE = { timeoutMs: 2_000, retries: 0 }

export const newAddressBook = ({ chain }: Client): AddressBook =>
  new AddressBook({ chain: chain.id, ca: tlsFromEnvironment().ca })

/**
 * Loads the copy, and renews it if it is old. An anonymous command takes an old copy, because a
 * signed request just before its own would tell the node who is asking.
 */
export async function fillAddressBook(
  book: AddressBook,
  client: Client,
  { anonymous = false }: { readonly anonymous?: boolean } = {},
): Promise<void> {
  // A local network has no TLS and so no records, and its context lists every node.
  if (client.chain.genesis.kind === 'development') return
  const path = join(dirname(contextsPath()), 'addresses', toHex(client.chain.id))
  try {
    book.load(await readFile(path, 'utf8'))
    if (Math.abs(Date.now() - (await stat(path)).mtimeMs) < FRESH_MS) return
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') say(`note: ignoring ${path}, which cannot be read`)
  }
  if (anonymous) return
  try {
    await book.refresh(client, ONCE)
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    await writeWhole(path, Buffer.from(book.save()), `${path}.${process.pid}`)
  } catch (error) {
    say(`note: the saved addresses of the members were not updated (${errorCode(error)})`)
  }
}

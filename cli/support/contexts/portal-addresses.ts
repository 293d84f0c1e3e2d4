/** Finds the addresses of the members' portals. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Client } from '../../../client/create-client.ts'
import { clientError } from '../../../client/errors.ts'
import type { PortalAddress } from '../../../client/gateway/call.ts'
import type { PortalSettings } from '../../../client/gateway/settings.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { fillAddressBook, newAddressBook } from './announced.ts'
import type { PersonOptions } from '../command-options.ts'
import { selectedContext } from './context-selection.ts'
import { usage } from '../usage.ts'

export interface PortalOptions extends PersonOptions {
  readonly portal?: string
}

const SETTINGS_WAIT_MS = 15_000

export async function fetchSettings(portal: string): Promise<PortalSettings> {
  try {
    const signal = AbortSignal.timeout(SETTINGS_WAIT_MS)
    const response = await fetch(new URL('/settings.json', portal), { signal })
    const settings = (await response.json()) as PortalSettings
    if (!Array.isArray(settings.institutions)) throw new TypeError('not the settings of a portal')
    return settings
  } catch (cause) {
    throw clientError('CLIENT_UNREACHABLE', { retryable: true, details: { portal }, cause })
  }
}

/** The portals of all members, as `--portal` or a gateway of the context lists them, or as announced. */
export async function portalsOf(
  client: Client,
  options: PortalOptions,
): Promise<readonly PortalAddress[]> {
  const { chain } = client
  const book = newAddressBook(client)
  await fillAddressBook(book, client, options)
  if (options.portal !== undefined) {
    const settings = await fetchSettings(options.portal)
    if (settings.chain !== toHex(chain.id))
      throw usage('--portal belongs to another network than the wallet')
    // A record brings the member's authority.
    const announced = (at: PortalAddress): PortalAddress | undefined =>
      book.list().find(({ member, portal }) => member === at.member && portal === at.portal)
    return settings.institutions.map((at) => announced(at) ?? at)
  }
  const context = selectedContext(options)
  const file = (context && equalBytes(context.chain, chain.id) ? context.institutions : [])
    .map(({ config }) => join(dirname(config), 'gateway.yaml'))
    .find((path) => existsSync(path))
  if (file !== undefined) {
    const { loadGatewayConfig } = await import('../../../gateway/config/config.ts')
    book.configured = loadGatewayConfig(file).institutions
  }
  if (book.list().length > 0) return book.list()
  throw usage("give the address of your hospital's portal with --portal")
}

/** Opens a person's wallet and finds their institution's portal, for commands that call its API. */
import type { Command } from 'commander'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Client } from '../../client/create-client.ts'
import { clientError } from '../../client/errors.ts'
import { callPortalSigned, type PortalAddress } from '../../client/gateway/call.ts'
import type { PortalSettings } from '../../client/gateway/settings.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { fillAddressBook, newAddressBook } from './announced.ts'
import { openPerson, signingAs, type Person, type PersonOptions } from './command-options.ts'
import { personOptions } from './network-options.ts'
import { selectedContext } from './context-selection.ts'
import { urlOf } from './rpc-connection.ts'
import { usage } from './usage.ts'

export interface PortalOptions extends PersonOptions {
  readonly portal?: string
}

export interface OpenPortal extends Person {
  /** The portal of the institution that enrolled the account. */
  readonly at: PortalAddress
  /** The portals of all members. */
  readonly portals: readonly PortalAddress[]
  /** Calls a signed method at `at`. */
  call<T>(method: string, params: object): Promise<T>
  close(): Promise<void>
}

const SETTINGS_WAIT_MS = 15_000

/** The options of a person, and `--portal`. */
export const portalOptions = (command: Command): Command =>
  personOptions(command).option(
    '--portal <url>',
    "address of your institution's portal (default: the announced one, or that of `stele up`)",
    urlOf,
  )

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
    const { loadGatewayConfig } = await import('../../gateway/config/config.ts')
    book.configured = loadGatewayConfig(file).institutions
  }
  if (book.list().length > 0) return book.list()
  throw usage("give the address of your hospital's portal with --portal")
}

/** The caller must `close` the result. */
export async function openPortal(options: PortalOptions): Promise<OpenPortal> {
  const person = await openPerson(options)
  const { client, wallet, relation } = person
  const close = (): Promise<void> => client.transport.close()
  try {
    const portals = await portalsOf(client, options)
    const at = portals.find(({ member }) => member === wallet.relations[relation]!.member)
    if (at?.portal === undefined) throw usage('the institution of this account has no portal')
    const call = <T>(method: string, params: object): Promise<T> =>
      callPortalSigned<T>(client, at, method, params)
    return { ...person, at, portals, call, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Runs `work` with the portal, and closes it afterwards. */
export async function withPortal<T>(
  options: PortalOptions,
  work: (portal: OpenPortal) => Promise<T>,
): Promise<T> {
  const portal = await openPortal(options)
  return work(portal).finally(portal.close)
}

/** The wallet's accounts at institutions that have a portal. */
export const ownAccounts = (portal: OpenPortal): { client: Client; at: PortalAddress }[] =>
  portal.wallet.relations.flatMap(({ index, member, account, acting }) => {
    const at = portal.portals.find((each) => each.member === member)
    if (account === undefined || acting || at?.portal === undefined) return []
    return [{ client: signingAs(portal.client, portal.wallet, index), at }]
  })

export const PATIENT = "record number, SYSTEM|VALUE, or a person's short name in the context"

/** The account of a person of the context, or else the text, which the gateway looks up. */
export function patientOf(
  text: string,
  { client, at }: OpenPortal,
  options: PortalOptions,
): string {
  const context = selectedContext(options)
  const people = context && equalBytes(context.chain, client.chain.id) ? context.people : []
  const person = people.find(({ name }) => name === text.toLowerCase())
  const own = person?.accounts.find(({ member }) => member === at.member)
  return own === undefined ? text : toHex(own.account)
}

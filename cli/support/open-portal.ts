/** Opens a person's wallet and finds their institution's portal, for commands that call its API. */
import type { Command } from 'commander'
import type { Client } from '../../client/create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../client/gateway/call.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { openPerson, signingAs, type Person } from './command-options.ts'
import { personOptions } from './options/network-options.ts'
import { selectedContext } from './contexts/context-selection.ts'
import { portalsOf, type PortalOptions } from './contexts/portal-addresses.ts'
import { urlOf } from './rpc-connection.ts'
import { usage } from './usage.ts'

export { fetchSettings, portalsOf, type PortalOptions } from './contexts/portal-addresses.ts'

export interface OpenPortal extends Person {
  /** The portal of the institution that enrolled the account. */
  readonly at: PortalAddress
  /** The portals of all members. */
  readonly portals: readonly PortalAddress[]
  /** Calls a signed method at `at`. */
  call<T>(method: string, params: object): Promise<T>
  close(): Promise<void>
}

/** The options of a person, and `--portal`. */
export const portalOptions = (command: Command): Command =>
  personOptions(command).option(
    '--portal <url>',
    "address of your institution's portal (default: the announced one, or that of `stele up`)",
    urlOf,
  )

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

/** Opens a person's wallet and finds their institution's portal, for commands that call its API. */
import type { Command } from 'commander'
import { callPortalSigned, type PortalAddress } from '../../client/gateway/call.ts'
import { openPerson, personOptions, type Person, type PersonOptions } from './command-options.ts'
import { portalsOf, usage } from './device-options.ts'
import { urlOf } from './rpc-connection.ts'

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

/** The options of a person, and `--portal`. */
export const portalOptions = (command: Command): Command =>
  personOptions(command).option(
    '--portal <url>',
    "address of your institution's portal (default: from the context of `stele up`)",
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

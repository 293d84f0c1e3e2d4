/** What the `stele device` commands share: the portal's address, key files, measures and times. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { InvalidArgumentError, Option, type Command } from 'commander'
import type { Client } from '../../client/create-client.ts'
import { parseDeviceKey } from '../../client/devices/api.ts'
import { clientError } from '../../client/errors.ts'
import type { PortalAddress } from '../../client/gateway/call.ts'
import type { PortalSettings } from '../../client/gateway/settings.ts'
import { readTextFile } from '../../host/text.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { maybeDayNumber } from '../../primitives/calendar.ts'
import { SteleError } from '../../primitives/error.ts'
import { MEASURES } from '../../primitives/measures.ts'
import { createSigner, type Signer } from '../../primitives/signature.ts'
import { openPerson, personOptions, type PersonOptions } from './command-options.ts'
import { selectedContext } from './context-options.ts'
import { urlOf } from './rpc-connection.ts'

export interface DeviceOptions extends PersonOptions {
  readonly portal?: string
}

const SETTINGS_WAIT_MS = 15_000

export const usage = (message: string): SteleError =>
  new SteleError({ code: 'USAGE_CHOICE', message })

export const deviceOptions = (command: Command): Command =>
  personOptions(command).option(
    '--portal <url>',
    "address of the hospital's portal (default: from the context of `stele up`)",
    urlOf,
  )

export const measureOption = (): Option =>
  new Option('--measure <name>', 'what is measured').choices(Object.keys(MEASURES))

/** A day in UTC, or a time with its zone. */
export function instant(text: string): number {
  const isWhole = /^.{10}(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?$/.test(text)
  const ms = isWhole && maybeDayNumber(text.slice(0, 10)) !== undefined ? Date.parse(text) : NaN
  if (ms >= 0) return ms
  throw new InvalidArgumentError('Expected a time such as 2025-03-09 or 2025-03-09T14:30:00Z.')
}

export const timeText = (ms: number | undefined): string =>
  ms === undefined ? '-' : new Date(ms).toISOString().replace('.000Z', 'Z')

/** A file with the 32 bytes of an Ed25519 private key, in hex. */
export const readDeviceKey = (path: string): Signer =>
  createSigner(fromHex(parseDeviceKey(readTextFile(path))))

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

/** The portals of all members, as `--portal` or a gateway of the context lists them. */
export async function portalsOf(
  { chain }: Client,
  options: DeviceOptions,
): Promise<readonly PortalAddress[]> {
  if (options.portal !== undefined) {
    const settings = await fetchSettings(options.portal)
    if (settings.chain === toHex(chain.id)) return settings.institutions
    throw usage('--portal belongs to another network than the wallet')
  }
  const context = selectedContext(options)
  const file = (context && equalBytes(context.chain, chain.id) ? context.institutions : [])
    .map(({ config }) => join(dirname(config), 'gateway.yaml'))
    .find((path) => existsSync(path))
  if (file === undefined) throw usage("give the address of your hospital's portal with --portal")
  return (await import('../../gateway/config/config.ts')).loadGatewayConfig(file).institutions
}

/** Runs `work` as the patient, with the portal of the account's hospital. */
export async function withPatient(
  options: DeviceOptions,
  work: (client: Client, at: PortalAddress) => Promise<void>,
): Promise<void> {
  const { client, wallet, relation } = await openPerson(options)
  try {
    const { member } = wallet.relations[relation]!
    const at = (await portalsOf(client, options)).find((each) => each.member === member)
    if (at?.portal === undefined) throw usage('the hospital of this account has no portal')
    await work(client, at)
  } finally {
    await client.transport.close()
  }
}

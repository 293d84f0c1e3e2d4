/** `--anonymous`, and the file beside a wallet that holds its credentials. */
import { readFileSync } from 'node:fs'
import { Option, type Command } from 'commander'
import type { Client } from '../../client/create-client.ts'
import type { AnonymousOptions, AnonymousRequest } from '../../client/credentials/index.ts'
import type { Credentials } from '../../client/credentials/index.ts'
import { replaceFile } from '../../host/durable-file.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { AuditDetails } from '../../privacy/audit-details.ts'
import { integer, type Person } from './command-options.ts'
import type { PortalOptions } from './open-portal.ts'
import { portalsOf } from './open-portal.ts'
import { say } from './output.ts'
import { urlOf } from './rpc-connection.ts'
import { usage } from './usage.ts'

export interface AnonymousFlags extends PortalOptions {
  readonly anonymous?: boolean
  readonly relay?: number
}

/** `conflicts`: options that would name the person, or need a second request. */
export const anonymousOptions = (command: Command, conflicts: readonly string[]): Command =>
  command
    .addOption(
      new Option(
        '--anonymous',
        'prove your role with a credential, and hide your account',
      ).conflicts([...conflicts]),
    )
    .option('--portal <url>', "with --anonymous: address of your institution's portal", urlOf)
    .option(
      '--relay <number>',
      'with --anonymous: the member that passes the proof on (default: any but your own)',
      integer(1, 0xffff_ffff),
    )

export const anonymousDetails = (reason = ''): AuditDetails => ({
  who: 'Anonymous',
  device: '',
  reason,
})

const pathOf = ({ wallet, relation = 0 }: PortalOptions): string =>
  `${wallet}.credentials-${relation}`

export async function saveCredentials(options: PortalOptions, made: Credentials): Promise<void> {
  const path = pathOf(options)
  await replaceFile(path, `${path}.${process.pid}`, utf8Bytes(JSON.stringify(made)))
}

/** A file that is missing or damaged is simply renewed. */
function savedCredentials(options: PortalOptions): Credentials | undefined {
  try {
    const saved = JSON.parse(readFileSync(pathOf(options), 'utf8')) as Credentials | null
    return Array.isArray(saved?.issued) ? saved : undefined
  } catch (error) {
    if (errorCode(error) === 'ENOENT' || error instanceof SyntaxError) return undefined
    throw error
  }
}

export async function anonymousOptionsOf(
  { client, wallet, relation }: Person,
  options: AnonymousFlags,
): Promise<AnonymousOptions> {
  const portals = (await portalsOf(client, options)).filter(({ portal }) => portal)
  const own = portals.find(({ member }) => member === wallet.relations[relation]!.member)
  if (own === undefined) throw usage('the institution of this account has no portal')
  const relays = portals.filter(({ member }) =>
    options.relay === undefined ? member !== own.member : member === options.relay,
  )
  if (options.relay !== undefined && relays.length === 0) throw usage('--relay has no portal')
  return {
    own,
    relay: relays[client.random.bytes(1)[0]! % relays.length] ?? own,
    credentials: savedCredentials(options),
    async onRenewed(renewed) {
      await saveCredentials(options, renewed)
      say('note: your credential was renewed just now, so your institution could guess who asks.')
      say('      Run `stele credential renew` every day to avoid that.')
    },
  }
}

export async function goAnonymous(
  person: Person,
  request: AnonymousRequest,
  options: AnonymousFlags,
): Promise<Client> {
  const { anonymousClient } = await import('../../client/credentials/anonymous.ts')
  return anonymousClient(person.client, request, await anonymousOptionsOf(person, options))
}

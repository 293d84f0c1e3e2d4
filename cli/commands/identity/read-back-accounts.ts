/** An institution's read-back accounts with their names, for the commands that show or approve them. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { getDirectories, listReadBack } from '../../../client/actions/index.ts'
import type { ReadBackClient } from '../../../gateway/auth/read-back-clients.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { AUTHORITY_PROTOCOL } from '../../../primitives/protocol.ts'
import type { RpcReadBackAccounts } from '../../../primitives/rpc-types.ts'
import { institutionPassphrase } from '../../support/command-options.ts'
import { say, table } from '../../support/output.ts'
import { dayText, usage } from '../../support/usage.ts'

export interface ReadBackOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
  readonly gateway?: string
}

export type NamedAccount = RpcReadBackAccounts['items'][number] & {
  /** From the gateway's configuration or the staff directory. The operator key can set it. */
  readonly name: string | null
  /** Its id among the gateway's `clients`. */
  readonly client: string | null
}

export type NamedAccounts = Omit<RpcReadBackAccounts, 'items'> & {
  readonly items: readonly NamedAccount[]
}

/** A gateway renews only the memberships that it set, so those that a command sets do not lapse. */
export const NO_END_MS = Date.UTC(9999, 11, 31)

export const GATEWAY_OPTION = [
  '--gateway <file>',
  "also show this gateway's clients that have readBack (default: gateway.yaml beside --config)",
] as const

async function clientsIn(
  path: string,
  institution: Institution,
  options: ReadBackOptions,
): Promise<ReadBackClient[]> {
  const { loadGatewayConfig } = await import('../../../gateway/config/config.ts')
  const config = loadGatewayConfig(path)
  if (!config.clients.some(({ readBack }) => readBack)) return []
  const keyFile = join(config.file(config.dataDir), 'key.json')
  if (config.database === undefined && !existsSync(keyFile))
    throw usage(`${keyFile} is missing; start the gateway once to create it`)
  const { gatewayKeyOf } = await import('../../../gateway/database/key.ts')
  const { readBackClients } = await import('../../../gateway/auth/read-back-clients.ts')
  const masterKey = await gatewayKeyOf(config, institutionPassphrase(options))
  return readBackClients(config, masterKey, institution)
}

/** A gateway that was not named is optional, so its failure is a warning unless `isRequired`. */
export async function gatewayClients(
  institution: Institution,
  options: ReadBackOptions,
  isRequired = options.gateway !== undefined,
): Promise<ReadBackClient[]> {
  const path = options.gateway ?? join(dirname(options.config), 'gateway.yaml')
  if (isRequired) return clientsIn(path, institution, options)
  if (!existsSync(path)) return []
  return clientsIn(path, institution, options).catch((error: unknown) => {
    if (errorCode(error) === undefined) throw error
    say(`warning: the clients of ${path} are not shown: ${(error as Error).message}`)
    return []
  })
}

/** The accounts on the ledger, and those of the gateway's clients that are not there yet. */
export async function namedAccounts(
  institution: Institution,
  clients: readonly ReadBackClient[],
): Promise<NamedAccounts> {
  const { client, member } = institution
  const listed = await listReadBack(client)
  const items = [...listed.items]
  for (const { account } of clients) {
    if (items.some((item) => item.account === toHex(account))) continue
    items.push(...(await listReadBack(client, { account })).items)
  }
  const accounts = items.map(({ account }) => fromHex(account))
  const [directory] =
    accounts.length > 0 ? await getDirectories(client, { members: [member], accounts }) : []
  const named = items.map((item) => {
    const isItem = ({ account }: { account: Uint8Array }): boolean =>
      toHex(account) === item.account
    const configured = clients.find(isItem)
    const name = (configured ?? directory?.staff.find(isItem))?.name ?? null
    return { ...item, name, client: configured?.id ?? null }
  })
  return { ...listed, items: named }
}

const STANDINGS: Readonly<Record<NamedAccount['standing'], string>> = {
  approved: 'approved',
  'carried-over': 'carried over, not approved',
  unapproved: 'not approved',
  'keys-changed': 'has a key that is not approved',
  withdrawn: 'withdrawn',
}

function untilText(until: number | null): string {
  if (until === null) return '-'
  return until >= NO_END_MS ? 'no end' : dayText(until)
}

export function formatAccounts({ items, more, protocol }: NamedAccounts): string {
  const rows = items.map(({ account, name, client, kind, suspended, standing, ...item }) => [
    name ?? '-',
    client ?? '-',
    suspended ? `${kind}, suspended` : kind,
    protocol < AUTHORITY_PROTOCOL ? '-' : STANDINGS[standing],
    untilText(item.until),
    String(item.signKeys),
    String(item.enrolledAt),
    account,
  ])
  const heading = ['NAME', 'CLIENT', 'KIND', 'APPROVAL', 'UNTIL', 'KEYS', 'ENROLLED', 'ACCOUNT']
  const rest = more ? '\nThere are more. Withdraw those that you do not know to see them.' : ''
  return table([heading, ...rows]) + rest
}

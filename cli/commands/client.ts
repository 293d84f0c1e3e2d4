/** `stele client`: the systems and applications that may call the FHIR API. */
import { Option, type Command } from 'commander'
import { approveReadBack, listReadBack } from '../../client/actions/staff/read-back.ts'
import type { Client } from '../../client/create-client.ts'
import type { PortalAddress } from '../../client/gateway/call.ts'
import { listFhirClients, newClientSecret, parseClientKeys } from '../../client/portal/clients.ts'
import { removeFhirClient, saveFhirClient } from '../../client/portal/clients.ts'
import type { FhirClient, FhirClientSettings } from '../../client/portal/clients.ts'
import { readText } from '../../host/yaml.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import { print, printJson, say, table } from '../support/output.ts'
import { offlineOption } from '../support/options/key-options.ts'
import { atOwnGateway, ownGatewayOptions, type OwnGatewayOptions } from '../support/own-gateway.ts'
import { timeText, usage } from '../support/usage.ts'

/** An option that starts with `--no-` gives false. */
interface Options extends OwnGatewayOptions {
  readonly governance?: string
  readonly name?: string
  readonly scopes?: string
  readonly keys?: string
  readonly secret?: boolean
  readonly readBack?: boolean
  readonly mayWrite?: boolean
  readonly role?: Role | false
  readonly launchUrl?: string | false
  readonly redirectUri?: string[] | false
  readonly origin?: string[] | false
  readonly endpoint?: string[] | false
}

interface Call {
  readonly client: Client
  readonly at: PortalAddress
  readonly id: string
  readonly options: Options
}

const HELP = `
Examples:
  stele client add lab --as city-hospital --name Laboratory --scopes 'system/*.crs' \\
    --role physician --keys lab.jwks.json
  stele client add diary --as city-hospital --name 'Health diary' \\
    --scopes 'launch/patient openid fhirUser offline_access patient/*.rs' \\
    --redirect-uri https://diary.example/back --origin https://diary.example
  stele client change lab --as city-hospital --keys new.jwks.json
  stele client list --as city-hospital
  stele client show lab --as city-hospital
  stele client remove lab --as city-hospital

The gateway must be running, and applies each change at once. Every command is safe to repeat; only
\`change --secret\` makes a new secret each time. The id of a removed client is never used again.
See docs/operators/clients.md.`

export function register(program: Command): void {
  const parent = program
    .command('client')
    .description('register the systems and applications that may call the FHIR API')
    .addHelpText('after', HELP)
  function subcommand(name: string, description: string, run: (call: Call) => Promise<void>) {
    const command = parent.command(name).description(description).addHelpText('after', HELP)
    if (name !== 'list') command.argument('<id>', 'the OAuth client id')
    return ownGatewayOptions(command).action(() => {
      const options = command.opts<Options>()
      const id = command.args[0] ?? ''
      return atOwnGateway(options, (client, at) => run({ client, at, id, options }))
    })
  }
  settingOptions(subcommand('add', 'add a client; it needs --name and --scopes', add)).option(
    '--read-back',
    "let it read this institution's patients without consent",
  )
  const changing = settingOptions(
    subcommand('change', 'replace the settings that you give', change),
  )
  for (const name of ['role', 'redirect-uri', 'launch-url', 'origin', 'may-write', 'endpoint'])
    changing.option(`--no-${name}`, `clear --${name}`)
  subcommand('list', 'list the clients, with those of the configuration file', list)
  subcommand('show', "show a client's settings, and who changed them", show)
  subcommand('remove', 'remove a client, and end its tokens, subscriptions and exports', remove)
}

const repeated = (value: string, before?: string[] | false): string[] => [...(before || []), value]

const settingOptions = (command: Command): Command =>
  offlineOption(command)
    .option('--name <text>', 'the name that patients see')
    .option('--scopes <scopes>', 'the most that it can be granted, separated by spaces')
    .option('--keys <file|url>', 'its public keys: a JWK Set file, or a public https URL')
    .addOption(new Option('--secret', "make an application's secret, shown once").conflicts('keys'))
    .addOption(new Option('--role <role>', "a system's role").choices(Object.keys(ROLES)))
    .option('--redirect-uri <url>', "an application's redirect address; repeatable", repeated)
    .option('--launch-url <url>', "the page that launches it from the portal's chart")
    .option('--origin <origin>', 'an origin of its pages, for CORS; repeatable', repeated)
    .option('--may-write', "let people approve an application's scopes to write")
    .option('--endpoint <url>', 'a URL prefix for its subscriptions; repeatable', repeated)
    .option('--governance <file>', "for a client with read-back: this member's governance key file")
    .option('--governance-passphrase-file <file>', "file containing that key's passphrase")

const find = async ({ client, at, id }: Call): Promise<FhirClient | undefined> =>
  (await listFhirClients(client, at)).find(({ settings }) => settings.id === id)

async function existing(call: Call): Promise<FhirClient> {
  const found = await find(call)
  if (found === undefined) throw usage(`there is no client ${call.id}; see \`stele client list\``)
  return found
}

async function add(call: Call): Promise<void> {
  const { name, scopes, readBack, secret } = call.options
  if (name === undefined || scopes === undefined) throw usage('give --name and --scopes')
  // A repeated command must not replace a secret that is in use.
  const secretDigest = (secret && (await find(call))?.settings.secretDigest) || undefined
  const settings = { id: call.id, name, scopes, readBack, secretDigest }
  await save(call, { settings, revision: 0 }, secret && secretDigest === undefined)
  if (secretDigest) say('note: it keeps its secret; `stele client change --secret` makes another')
}

const change = async (call: Call): Promise<void> =>
  save(call, await existing(call), call.options.secret)

function withOptions(before: FhirClientSettings, options: Options): FhirClientSettings {
  const { keys } = options
  return {
    ...before,
    name: options.name ?? before.name,
    scopes: options.scopes ?? before.scopes,
    role: (options.role ?? before.role) || undefined,
    launchUrl: (options.launchUrl ?? before.launchUrl) || undefined,
    redirectUris: (options.redirectUri ?? before.redirectUris) || undefined,
    origins: (options.origin ?? before.origins) || undefined,
    mayWrite: (options.mayWrite ?? before.mayWrite) || undefined,
    endpoints: (options.endpoint ?? before.endpoints) || undefined,
    secretDigest: (keys === undefined && before.secretDigest) || undefined,
    keys:
      keys === undefined
        ? before.keys
        : parseClientKeys(keys.includes('://') ? keys : readText(keys)),
  }
}

async function save(
  { client, at, id, options }: Call,
  {
    settings: before,
    revision,
    state,
  }: Pick<FhirClient, 'settings' | 'revision'> & Partial<FhirClient>,
  needsSecret = false,
): Promise<void> {
  const { secret, secretDigest } = needsSecret ? newClientSecret() : {}
  const settings = {
    ...withOptions(before, options),
    ...(secret && { keys: undefined, secretDigest }),
  }
  if (state === 'removed') throw usage(`the client ${id} has been removed`)
  if (settings.readBack && state !== 'configured' && options.governance === undefined)
    throw usage('a client with read-back needs --governance, the governance key file')
  const governanceKey =
    options.governance === undefined
      ? undefined
      : await (await import('./member/member.ts')).governanceSigner(options)
  const saved = await saveFhirClient(client, at, { settings, revision, governanceKey })
  if (options.readBack && governanceKey) {
    const account = fromHex(saved.account!)
    const { protocol, items } = await listReadBack(client, { account })
    if (protocol >= AUTHORITY_PROTOCOL && items[0]?.standing !== 'approved')
      await approveReadBack(client, { account, governanceKey })
  }
  if (options.json === true) return printJson({ ...saved, secret })
  print(`the client ${id} is registered (revision ${saved.revision})`)
  if (secret) print(`its secret is shown only now: ${secret}`)
}

async function list({ client, at, options }: Call): Promise<void> {
  const clients = await listFhirClients(client, at)
  if (options.json === true) return printJson({ clients })
  const rows = clients.map(({ state, settings: { id, name, readBack, scopes } }) => [
    id,
    name,
    readBack && state !== 'removed' ? `${state}, read-back` : state,
    scopes,
  ])
  print(rows.length === 0 ? 'no clients' : table([['ID', 'NAME', 'STATE', 'SCOPES'], ...rows]))
}

async function show(call: Call): Promise<void> {
  const found = await existing(call)
  if (call.options.json === true) return printJson(found)
  const { settings, state, account = 'none yet', history } = found
  const textOf = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value))
  const facts = Object.entries({ ...settings, state, account })
  print(table(facts.map(([field, value]) => [field, textOf(value)])))
  const rows = history.map(({ atMs, by, action, fields }) => [
    timeText(atMs),
    action,
    by,
    fields.join(),
  ])
  if (rows.length > 0) print(`\n${table([['TIME', 'ACTION', 'BY', 'FIELDS'], ...rows])}`)
}

async function remove({ client, at, id, options }: Call): Promise<void> {
  const removed = await removeFhirClient(client, at, id)
  if (options.json === true) printJson(removed)
  else print(`the client ${id} is removed`)
}

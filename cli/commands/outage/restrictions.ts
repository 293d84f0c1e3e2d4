/** `stele outage bar`, `close`, `lift` and `list`: whom a privacy officer keeps out in an outage. */
import type { Command } from 'commander'
import {
  listOutageRestrictions,
  restrictOutageReads,
} from '../../../client/actions/outage-reads.ts'
import type { OutageRestriction } from '../../../client/actions/outage-reads.ts'
import type { Client } from '../../../client/create-client.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { openPerson, type PersonOptions } from '../../support/command-options.ts'
import { onlyMatch, ownAccountId, prefixOf, staffId } from '../../support/names/references.ts'
import { accountsMeantBy } from '../../support/names/find-at-portal.ts'
import { portalOptions } from '../../support/open-portal.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { print, printJson, table } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'

const HELP = `
For privacy officers. A restriction applies only to reads in an outage, and lasts until an officer
lifts it. It can be set at any time, and needs only the hospital's own node.

Examples:
  stele outage bar "Dr Rao" --wallet officer.json
  stele outage close MRN-1001 --wallet officer.json
  stele outage list --wallet officer.json
  stele outage lift 3fa9c1 --wallet officer.json`

const STATES = { reader: 'barred reader', chart: 'closed chart' } as const

export function registerRestrictions(outage: Command): void {
  const subcommand = (name: string, description: string): Command =>
    outage.command(name).description(description).addHelpText('after', HELP)
  personOptions(subcommand('bar', 'keep a clinician or a system from reading in an outage'))
    .argument('<reader>', 'name, account id or id prefix', staffId)
    .action((account: Uint8Array, options: PersonOptions) => restrict('reader', [account], options))
  portalOptions(subcommand('close', "keep a patient's chart closed in an outage"))
    .argument('<patient>', 'name, record number or account id', ownAccountId)
    .action((account: Uint8Array, options: PersonOptions) =>
      restrict('chart', accountsMeantBy(account), options),
    )
  personOptions(subcommand('lift', 'end a bar, or open a closed chart again'))
    .argument('<account>', 'its id in `stele outage list`, or the first digits')
    .action(lift)
  personOptions(subcommand('list', 'list the barred readers and the closed charts')).action(list)
}

async function asOfficer(
  options: PersonOptions,
  work: (client: Client) => Promise<void>,
): Promise<void> {
  const { client } = await openPerson(options)
  await work(client)
    .catch(explainRefusal)
    .finally(() => client.transport.close())
}

/** A node does not say why it refuses. */
function explainRefusal(cause: unknown): never {
  if (errorCode(cause) !== 'RPC_FORBIDDEN') throw cause
  const message =
    "only a privacy officer may do this, with her own hospital's node in --rpc, and she cannot lift her own bar"
  throw new SteleError({ code: 'RPC_FORBIDDEN', message, cause })
}

function show(
  restrictions: readonly OutageRestriction[],
  { json }: PersonOptions,
  lead = '',
): void {
  if (json === true) return printJson(restrictions)
  print(table(restrictions.map(({ kind, account }) => [lead + STATES[kind], toHex(account)])))
}

function restrict(
  kind: OutageRestriction['kind'],
  accounts: readonly Uint8Array[],
  options: PersonOptions,
): Promise<void> {
  return asOfficer(options, async (client) => {
    for (const account of accounts) await restrictOutageReads(client, { kind, account, on: true })
    show(
      accounts.map((account) => ({ kind, account })),
      options,
    )
  })
}

function lift(text: string, options: PersonOptions): Promise<void> {
  const prefix = prefixOf(text)
  if (prefix === undefined)
    throw usage('give an account id from `stele outage list`, or at least its first 4 digits')
  return asOfficer(options, async (client) => {
    const matches = (await listOutageRestrictions(client))
      .map((restriction) => ({
        id: toHex(restriction.account),
        label: STATES[restriction.kind],
        restriction,
      }))
      .filter(({ id }) => id.startsWith(prefix))
    const hint = '`stele outage list` shows the restricted ones'
    const { restriction } = onlyMatch({ kind: 'account', text }, matches, hint)
    await restrictOutageReads(client, { ...restriction, on: false })
    show([restriction], options, 'no longer a ')
  })
}

function list(options: PersonOptions): Promise<void> {
  return asOfficer(options, async (client) => {
    const restrictions = await listOutageRestrictions(client)
    if (restrictions.length > 0 || options.json === true) show(restrictions, options)
    else print('no reader is barred, and no chart is closed')
  })
}

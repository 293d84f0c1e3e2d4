/** What `stele up` prints when its network is ready. */
import { existsSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { LAUNCHER } from '../devnet/children.ts'
import { CONTEXTS_VARIABLE, contextsPath } from '../support/contexts/context-file.ts'
import { table } from '../support/output.ts'
import type { SavedContext } from './sample-context.ts'
import type { SampleNetwork } from './sample-network.ts'

/** The commands of docs/quick-start.md. */
export const TO_TRY = [
  'stele consent grant --as ana --account rao --all-hospitals --purpose TREAT --days 30',
  'stele chart ana --as rao --reason "first visit"',
  'stele audit --as ana --all-hospitals',
  'stele consent revoke --as ana --account rao',
]

export function readyJson(network: SampleNetwork, context: SavedContext, docs?: string): object {
  const { nodes, custodians, gateways, genesis, directory, people } = network
  return {
    nodes: nodes.map(({ id, name, rpc, metrics, p2p, pid, data }) => {
      return { id, name, rpc, metrics, p2p, pid, data }
    }),
    genesis,
    keys: directory,
    context: { name: context.name, file: context.file },
    members: nodes.map(({ id, name, folder }, i) => ({
      member: id,
      name,
      config: join(folder, 'config.yaml'),
      custodian: join(folder, 'custodian.yaml'),
      custodianPid: custodians[i]!.pid,
      governance: join(folder, 'governance.json'),
      passphraseFile: join(folder, 'passphrase'),
    })),
    people,
    portal: gateways[0]!.portal,
    docs,
    gateways: gateways.map(({ child, ...gateway }) => ({ ...gateway, pid: child.pid })),
  }
}

export function readyText(network: SampleNetwork, context: SavedContext, docs?: string): string {
  const { nodes, custodians, gateways, directory, isTemporary } = network
  const institutions = nodes.map(({ name, rpc, pid }, i) => [
    name,
    rpc,
    String(pid),
    String(custodians[i]!.pid),
    gateways[i]!.portal,
    gateways[i]!.fhir,
  ])
  const people = network.people.map(({ name, fullName, kind, accounts }) => [
    name,
    fullName,
    kind,
    accounts.map(({ member }) => nodes[member - 1]!.name).join(', '),
  ])
  const commands = [...shellSetup(context), ...TO_TRY].map((line) => `  ${line}`)
  return [
    '',
    table([
      ['INSTITUTION', 'NODE', 'NODE PID', 'CUSTODIAN PID', 'PORTAL', 'FHIR API'],
      ...institutions,
    ]),
    '',
    table([['PERSON', 'NAME', 'KIND', 'AT'], ...people]),
    '',
    `data     ${directory}${isTemporary ? ' (deleted on exit; --data DIR keeps it)' : ''}`,
    `context  ${context.name}`,
    "tokens   for the FHIR API, in each institution's folder as gateway-token",
    `e-mail   ${gateways[0]!.portal}/#/outbox, unless a gateway.yaml names a mail server`,
    'The passphrases are stored next to the keys, so use synthetic data only.',
    '',
    `Open the portal: ${gateways[0]!.portal}`,
    ...(docs === undefined ? [] : [`Read the manual: ${docs}`]),
    '',
    'Or try this in another terminal:',
    ...commands,
    '',
    `ready in ${(performance.now() / 1000).toFixed(1)} s; Ctrl-C stops everything`,
  ].join('\n')
}

/** What another terminal needs to find the command and the context. */
function shellSetup({ file }: SavedContext): string[] {
  const { PATH = '', npm_lifecycle_event: script } = process.env
  const isOnPath = PATH.split(delimiter).some((folder) => existsSync(join(folder, 'stele')))
  const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`
  return [
    ...(isOnPath && script === undefined
      ? []
      : [`export PATH=${quoted(dirname(LAUNCHER))}:"$PATH"`]),
    ...(file === contextsPath({}) ? [] : [`export ${CONTEXTS_VARIABLE}=${quoted(file)}`]),
  ]
}

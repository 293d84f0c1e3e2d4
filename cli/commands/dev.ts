import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { print, printJson, say, table } from '../support/output.ts'
import { STELE_VERSION } from '../../host/version.ts'
import { allReady } from '../devnet/ready.ts'

function count(value: string): number {
  const number = Number(value)
  if (!Number.isInteger(number) || number < 1 || number > 16) throw new InvalidArgumentError('Expected an integer from 1 to 16.')
  return number
}

function port(value: string): number {
  const number = Number(value)
  if (!Number.isInteger(number) || number < 1024 || number > 65_000) throw new InvalidArgumentError('Expected a port from 1024 to 65000.')
  return number
}

export function register(program: Command): void {
  program.command('dev')
    .description('run a development network on this machine; Ctrl-C stops it')
    .option('--nodes <n>', 'number of institutions, each with one node process', count, 4)
    .option('--data <dir>', 'folder for keys and data, reused by the next run (default: a temporary folder, deleted on exit)')
    .option('--port-base <n>', 'first port; each node uses three (RPC, health, peers), and the next node starts 10 higher (default: free ports)', port)
    .option('--json', 'print one line of JSON when all nodes are ready')
    .addHelpText('after', `
Examples:
  stele dev
  stele dev --nodes 3 --data ./net --port-base 8500
  stele dev --json | jq -r '.nodes[0].rpc'

The passphrase of these keys is stored next to them. Never use them outside development.`)
    .action(run)
}

async function run({ nodes, data, portBase, json }: { nodes: number; data?: string; portBase?: number; json?: boolean }): Promise<void> {
  const { startDevNetwork } = await import('../devnet/dev-network.ts')
  const directory = data ?? mkdtempSync(join(tmpdir(), 'stele-dev-'))
  const startedMs = performance.now()
  let stopping = false
  let stopAll: (() => Promise<void>) | undefined
  const starting = new AbortController()
  const clean = (): void => { if (data === undefined) rmSync(directory, { recursive: true, force: true }) }
  const stop = (): void => {
    if (stopping) return
    stopping = true
    // Nodes that are still starting end first; then the start below rejects.
    if (stopAll === undefined) return starting.abort()
    void stopAll().then(() => {
      clean()
      process.exit(0)
    })
  }
  process.on('SIGTERM', stop)
  process.on('SIGINT', stop)
  process.on('SIGHUP', stop) // The nodes survive a closed terminal, so they need stopping.
  const network = await startDevNetwork({ nodes, directory, signal: starting.signal, ...(portBase === undefined ? {} : { portBase }), onProgress: (text) => { if (json !== true) say(text) } }).catch((error: unknown) => {
    clean()
    if (stopping) process.exit(0)
    throw error
  })
  stopAll = network.stop
  for (const { child, name } of network.nodes) {
    void child.exited.then((code) => {
      if (stopping) return
      const { signalCode } = child.process
      const how = signalCode === null ? `ended with code ${code}` : `was ended by ${signalCode}`
      say(`stele: ${name} ${how}; its log is in ${join(directory, name, 'node.log')}; start it again with: stele start --config ${join(directory, name, 'config.yaml')}`)
    })
  }
  if (!await allReady(network.nodes, READY_MS_MAX)) say('stele: not every node is ready yet; `stele status --cluster` shows what is missing')
  const shown = network.nodes.map(({ id, rpc, metrics, p2p, pid, data: dataDir }) => ({ id, rpc, metrics, p2p, pid, data: dataDir }))
  if (json === true) return printJson({ nodes: shown, keys: network.keys, genesis: network.genesis })
  print(`stele ${STELE_VERSION} · ${network.nodes.length} nodes · ${directory}${data === undefined ? ' (deleted on exit)' : ''}\n`)
  print(table([['NODE', 'NAME', 'RPC', 'HEALTH', 'PID'], ...network.nodes.map(({ id, name, rpc, metrics, pid }) => [String(id), name, rpc, metrics, String(pid)])]))
  print(`\nkeys    ${network.keys}/<name>/{operator,governance,node}.json   (development only)`)
  print(`try     stele status --cluster --rpc ${network.nodes[0]!.rpc}`)
  print(`ready in ${((performance.now() - startedMs) / 1000).toFixed(1)} s · Ctrl-C stops everything`)
}

/** After the nodes' processes answer they elect a leader, which takes a second or two; a network kept from before may have to catch up. */
const READY_MS_MAX = 20_000

import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { startChild } from './children.ts'
import { freePorts, mustBeFree } from './free-ports.ts'
import type { Child } from './children.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import type { ChainParameters } from '../../primitives/genesis.ts'
import { createNetwork } from './create-network.ts'
import { SteleError } from '../../primitives/error.ts'
import { loadConfig } from '../../node/config/config.ts'

export const MEMBER_NAMES = ['city-hospital', 'lake-clinic', 'north-lab', 'research-institute', 'harbour-hospital', 'east-clinic', 'south-lab'] as const

/** Folder in which a new network is made. */
const MAKING = '.making'

export interface DevNode { readonly id: number; readonly name: string; readonly rpc: string; readonly metrics: string; readonly p2p: string; readonly pid: number; readonly data: string; readonly child: Child; readonly folder: string }
export interface DevNetwork { readonly nodes: DevNode[]; readonly keys: string; readonly genesis: string; stop(): Promise<void> }

export interface DevOptions {
  readonly nodes: number
  /** Folder of the network; an existing network there is started again. */
  readonly directory: string
  /** Node i takes this + 10 i for RPC, + 1 for health, + 2 for peers, and + 5 for its custodian's health; undefined takes free ports. */
  readonly portBase?: number
  /** Chain parameters of a new network that differ from the defaults. */
  readonly parameters?: Partial<ChainParameters>
  /** Names of the first members; the built-in ones unless told. */
  readonly names?: readonly string[]
  readonly onProgress?: (text: string) => void
  /** Ends what is starting; `startDevNetwork` then rejects. */
  readonly signal?: AbortSignal
  /** The nodes exit when this process ends, even by SIGKILL. */
  readonly tied?: boolean
  /** Completes the members' folders of a new network. They then move into `directory`, so it must write only relative paths. */
  readonly onCreate?: (folders: readonly string[]) => Promise<void>
  /** Runs when the configuration files exist, before any node starts. */
  readonly beforeStart?: () => Promise<void>
  /** Starts each node, in place of `startChild`. */
  readonly launch?: typeof startChild | undefined
}

/** Makes (or finds) a network of local nodes and starts each in a process of its own. Throws `DEV_PORT_IN_USE`, `DEV_FOLDER_TAKEN` or `CHILD_FAILED`; nothing is left running then. */
export async function startDevNetwork({ nodes: count, directory, portBase, names = MEMBER_NAMES, parameters, onProgress = () => {}, signal, tied, onCreate, beforeStart, launch }: DevOptions): Promise<DevNetwork> {
  const genesisPath = join(directory, 'genesis.json')
  if (!existsSync(genesisPath)) await createDevNetwork(count, directory, portBase, names, onProgress, parameters, onCreate)
  else if (portBase !== undefined) onProgress('reusing the existing network, with its members and ports')
  const genesis = readGenesis(genesisPath)
  await beforeStart?.()
  signal?.throwIfAborted()
  onProgress(`starting ${genesis.members.length} nodes`)
  const started = await Promise.allSettled(genesis.members.map(({ name, member }) => startNode(member, name, directory, signal, tied, launch)))
  const nodes = started.flatMap((node) => (node.status === 'fulfilled' ? [node.value] : []))
  const failed = started.find((node) => node.status === 'rejected')
  const stop = async (): Promise<void> => { await Promise.all(nodes.map(({ child }) => child.stop())) }
  if (failed !== undefined || signal?.aborted === true) {
    await stop()
    signal?.throwIfAborted()
    throw failed?.reason
  }
  return { nodes, keys: directory, genesis: genesisPath, stop }
}

async function createDevNetwork(count: number, directory: string, portBase: number | undefined, names: readonly string[], onProgress: (text: string) => void, parameters: Partial<ChainParameters> = {}, onCreate?: DevOptions['onCreate']): Promise<void> {
  const making = join(directory, MAKING)
  // The first member's folder is moved only once everything is made, so this run was killed while it moved them.
  if (existsSync(join(making, 'genesis.json')) && !existsSync(join(making, nameOf(names, 0)))) return moveInto(directory)
  const taken = Array.from({ length: count }, (_, i) => join(directory, nameOf(names, i))).find((path) => existsSync(path))
  if (taken !== undefined) throw new SteleError({ code: 'DEV_FOLDER_TAKEN', message: 'a member\'s folder already exists, but there is no genesis file', details: { path: taken } })
  onProgress(`creating keys and a genesis file for ${count} members`)
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const ports = portBase === undefined ? await freePorts(3 * count) : Array.from({ length: 3 * count }, (_, i) => portBase + 10 * Math.floor(i / 3) + (i % 3))
  if (portBase !== undefined) for (const port of ports) await mustBeFree(port)
  // Made beside and moved at the end, so that an interrupted run leaves nothing that the next one stumbles over.
  rmSync(making, { recursive: true, force: true })
  const { members } = await createNetwork({
    network: 'development', kind: 'development', directory: making, timeMs: Date.now(), cost: KEYSTORE_TEST_COST, parameters,
    members: Array.from({ length: count }, (_, i) => ({ name: nameOf(names, i), custodianPort: portBase === undefined ? 0 : portBase + 10 * i + 5, node: { host: '127.0.0.1', rpc: ports[3 * i]!, admin: ports[3 * i + 1]!, p2p: ports[3 * i + 2]! } })),
  })
  await onCreate?.(members.map(({ folder }) => folder))
  moveInto(directory)
}

function moveInto(directory: string): void {
  const making = join(directory, MAKING)
  for (const { name } of readGenesis(join(making, 'genesis.json')).members) if (existsSync(join(making, name))) renameSync(join(making, name), join(directory, name))
  renameSync(join(making, 'genesis.json'), join(directory, 'genesis.json'))
  rmSync(making, { recursive: true })
}

const nameOf = (names: readonly string[], i: number): string => names[i] ?? MEMBER_NAMES[i] ?? `member-${i + 1}`

/** Starts one node of a network made before; also the way to start a killed one again. */
export async function startNode(id: number, name: string, directory: string, signal?: AbortSignal, tied?: boolean, launch = startChild): Promise<DevNode> {
  const folder = join(directory, name)
  const config = join(folder, 'config.yaml')
  const child = await launch('node', ['start', '--config', config, '--json'], folder, { signal, tied })
  const { rpc, metrics, p2p } = child.ready as { rpc: string; metrics: string; p2p: string[] }
  return { id, name, rpc, metrics, p2p: p2p[0] ?? '', pid: child.pid, data: loadConfig(config).dataDir, child, folder }
}

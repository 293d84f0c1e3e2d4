// The CPU time and the bytes that a site has used so far.
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { contentBytes, cpuSeconds, sleep } from '../measure.ts'
import type { Site } from './site.ts'

export type Usage = Readonly<Record<string, number>>

const QUIET = { cpuShare: 0.05, waitMsMax: 300_000 }

/** In ms. `importer` counts every child that has ended, so restart nothing between two readings. */
export function cpuOf({ network, custodian }: Site): Usage {
  const own = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ')
  return {
    'node CPU': 1000 * cpuSeconds(network.nodes[0]!.process.pid),
    'custodian CPU': 1000 * cpuSeconds(custodian.pid),
    'importer CPU': 10 * (Number(own[13]) + Number(own[14])),
  }
}

/** Leaves out mapped files, such as LevelDB's tables: they count as resident, but are page cache. */
export function ownMiB(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number(/^RssAnon:\s+(\d+) kB/m.exec(status)?.[1]) / 1024
}

export const minus = (after: Usage, before: Usage): Usage =>
  Object.fromEntries(
    Object.entries(after).map(([part, value]) => [part, value - (before[part] ?? 0)]),
  )

/** Waits until the process has been nearly idle for `quietMs`. Returns all its CPU time, in ms. */
export async function untilQuiet(
  pid: number,
  quietMs: number,
  say: (text: string) => void,
): Promise<number> {
  for (let waitedMs = 0; ; waitedMs += quietMs) {
    const before = 1000 * cpuSeconds(pid)
    await sleep(quietMs)
    if (1000 * cpuSeconds(pid) - before <= QUIET.cpuShare * quietMs) return before
    if (waitedMs < QUIET.waitMsMax) continue
    say('warning: a process is still busy after five minutes; its figure is a lower bound')
    return before
  }
}

/** By folder. Restarts both processes, so that their databases are closed while they are measured. */
export async function storedBytes({ network, custodian }: Site): Promise<Usage> {
  const { data } = network.nodes[0]!.process
  await custodian.stop()
  await network.end(0, 'SIGTERM')
  const bytes: Record<string, number> = {
    ledger: contentBytes(join(data, 'ledger')),
    state: await compactedBytes(join(data, 'state'), join(network.directory, 'state-copy')),
  }
  const sizeOf = (folder: string): number =>
    existsSync(folder) ? filesIn(folder).reduce((sum, { blocks }) => sum + 512 * blocks, 0) : 0
  let rest = sizeOf(data)
  for (const part of ['ledger', 'state', 'vault', 'shares', 'mailbox', 'snapshots']) {
    const size = sizeOf(join(data, part))
    bytes[part] ??= size
    rest -= size
  }
  const all = { ...bytes, "node's other files": rest, custodian: sizeOf(custodian.data) }
  await network.restart(0)
  await network.leader()
  await custodian.start()
  return all
}

/** The size of a live LevelDB depends on when it last compacted, so a copy is compacted first. */
async function compactedBytes(state: string, copy: string): Promise<number> {
  cpSync(state, copy, { recursive: true })
  const marker = readdirSync(copy, { recursive: true, withFileTypes: true }).find(
    ({ name }) => name === 'CURRENT',
  )
  const bytes = await compactedSize(marker!.parentPath)
  rmSync(copy, { recursive: true })
  return bytes
}

/** Compacts the closed LevelDB in this folder, and returns the size of its files. */
export async function compactedSize(folder: string): Promise<number> {
  const database = new ClassicLevel<Buffer>(folder, { keyEncoding: 'buffer' })
  await database.open()
  await database.compactRange(Buffer.of(0), Buffer.alloc(64, 0xff))
  await database.close()
  return filesIn(folder).reduce((sum, { size }) => sum + size, 0)
}

const filesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => statSync(join(parentPath, name)))

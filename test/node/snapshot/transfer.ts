// Makes a snapshot of version 2 from a `largeState`, and installs it through the real server and
// download. Run as a program, it does one of these steps and prints its time and peak memory.
import { join } from 'node:path'
import { fetchParts } from '../../../node/sync/snapshot-fetch.ts'
import { serveSnapshots } from '../../../node/sync/snapshot-server.ts'
import { encodeHeader } from '../../../primitives/block.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { leafHash, MerkleAccumulator } from '../../../primitives/merkle.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { openDatabase } from '../../../state/db/database.ts'
import { SnapshotFolder } from '../../../state/snapshot/folder.ts'
import { SnapshotInstall } from '../../../state/snapshot/install.ts'
import { writeSnapshot } from '../../../state/snapshot/write.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { CHAIN, headerOf } from './large-state.ts'

/** Writes what `held` shows as the snapshot of height 1. Resolves with the manifest's bytes. */
export function writeHeld(folder, held, options, databaseBytes = 0) {
  const history = new MerkleAccumulator()
  history.appendHash(leafHash(CHAIN))
  const head = {
    v: 2,
    chain: CHAIN,
    height: 1n,
    index: 1n,
    header: encodeHeader(headerOf(1, history.root(), held.root)),
    previous: { term: 1, noop: false },
    change: false,
    peaks: [...history.peaks],
  }
  const block = { data: Uint8Array.of(1), receipts: [] }
  const source = { view: held.rows, stateRoot: held.root, databaseBytes, head, window: [], block }
  return writeSnapshot(folder, source, { pace: async () => {}, ...options })
}

/** Downloads and installs the snapshot of height 1. `answer` may change what a member serves. */
export async function download(folder, directory, database, options = {}) {
  const { nodes = [1], answer = (_request, bytes) => bytes, ...ports } = options
  const handlers = new Map()
  const handle = (method, handler) => handlers.set(method, handler)
  serveSnapshots({ handle }, folder, () => {}, silentLogger)
  const request = async (node, method, body) =>
    answer({ node, method, body }, await handlers.get(method)(10, body))
  const read = await folder.manifest(1)
  const install = await SnapshotInstall.open(database, read)
  await fetchParts(directory, read, install, {
    sync: { request },
    nodes,
    logger: silentLogger,
    signal: new AbortController().signal,
    blame: () => {},
    onProgress: () => {},
    ...ports,
  })
  await install.finish()
  return openWorldState(database, { chain: CHAIN })
}

const STEPS = {
  async make(directory, folder, chunkBytes) {
    const world = openWorldState(await openDatabase(join(directory, 'state')), { chain: CHAIN })
    await writeHeld(folder, world.hold(), { chunkBytes }, await world.sizeBytes())
    return world
  },
  async install(directory, folder) {
    const database = await openDatabase(join(directory, 'installed'))
    const nodes = Array.from({ length: 9 }, (_, i) => i + 1)
    return download(folder, join(directory, 'downloaded'), database, { nodes })
  },
}

if (import.meta.main) {
  const [step, directory, chunkBytes] = process.argv.slice(2)
  const folder = new SnapshotFolder(join(directory, 'snapshots'), CHAIN)
  // The resident size also counts the table files that LevelDB maps, so the heap is told apart.
  let peakBytes = 0
  setInterval(() => {
    const { heapUsed, external } = process.memoryUsage()
    peakBytes = Math.max(peakBytes, heapUsed + external)
  }, 50).unref()
  const world = await STEPS[step](directory, folder, Number(chunkBytes))
  const root = toHex(world.root)
  await world.close()
  const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage()
  const cost = {
    seconds: Math.round(process.uptime()),
    cpuSeconds: Math.round((userCPUTime + systemCPUTime) / 1e6),
    heapMiB: Math.round(peakBytes / 2 ** 20),
    residentMiB: Math.round(maxRSS / 1024),
  }
  console.log(JSON.stringify({ root, cost }))
}

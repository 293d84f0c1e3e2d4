import { join } from 'node:path'
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { SteleError } from '../../primitives/error.ts'
import { toHex } from '../../primitives/bytes.ts'
import { nextStep } from '../support/next-step.ts'
import { EXIT, bad, explain, good, print, printJson, table } from '../support/output.ts'

/** The snapshot itself may be sound: nobody should delete it. */
const NO_DAMAGE: ReadonlySet<string> = new Set(['SNAPSHOT_WRONG_CHAIN', 'SNAPSHOT_VERSION_UNSUPPORTED', 'SNAPSHOT_NOT_CERTIFIED'])

interface Options { readonly data: string; readonly genesis?: string; readonly json?: boolean }

export function heightOf(value: string): number {
  const height = Number(value)
  if (!Number.isSafeInteger(height) || height < 1) throw new InvalidArgumentError('Expected a block height of 1 or more.')
  return height
}

export function register(program: Command): void {
  const snapshot = program.command('snapshot')
    .description('list, verify and create snapshots of a node\'s state').addHelpText('after', `
Examples:
  stele snapshot list --data hospital-a
  stele snapshot verify --data hospital-a
  stele snapshot create --data hospital-a            stop the node first`)
  withPlace(snapshot.command('list').description('list snapshots with their height, size and whether they are certified'))
    .addHelpText('after', `
Examples:
  stele snapshot list --data hospital-a
  stele snapshot list --data hospital-a/data --json`)
    .action(list)
  withPlace(snapshot.command('verify').description('verify snapshots against genesis, offline').argument('[height]', 'height of the snapshot to verify (default: all snapshots)', heightOf))
    .addHelpText('after', `
Examples:
  stele snapshot verify --data hospital-a
  stele snapshot verify 120000 --data hospital-a/data --genesis genesis.json

Checks the hash and proof of each part, the state root, the block and its receipts, and the
certificate, following every membership change since genesis.
Exits with 0 if all snapshots are valid, otherwise with 4.`)
    .action(verify)
  withPlace(snapshot.command('create').description('create a snapshot of a stopped node\'s latest final block'))
    .addHelpText('after', `
Examples:
  stele snapshot create --data hospital-a

A running node takes snapshots automatically, at heights set by the chain parameters. Members
exchange only those. This command makes a backup instead: a self-contained folder under
kept-snapshots/ that the node never changes. The node's state must be at a certified block.`)
    .action(create)
}

function withPlace(command: Command): Command {
  return command
    .requiredOption('--data <dir>', 'a node\'s data folder, or the folder with its config.yaml')
    .option('--genesis <file>', 'genesis file, from a source you trust (default: the one in the node\'s configuration)')
    .option('--json', 'print one line of JSON')
}

async function open({ data, genesis: genesisOption }: Options) {
  const [{ findPlace }, { readGenesis }, { headerRules }, { SnapshotFolder }, { keptFolder, snapshotsFolder }] = await Promise.all([
    import('../../node/verify/place.ts'), import('../../host/genesis-file.ts'), import('../../node/chain/chain-rules.ts'), import('../../state/snapshot/folder.ts'), import('../../node/snapshot/install.ts'),
  ])
  const { dataDir, genesis: path } = findPlace(data, genesisOption)
  const genesis = readGenesis(path)
  const rules = headerRules(genesis)
  const [folder, kept] = [new SnapshotFolder(snapshotsFolder(dataDir), rules.chain), new SnapshotFolder(keptFolder(dataDir), rules.chain)]
  const there = (await Promise.all([folder, kept].map(async (each) => (await each.heights()).map((height) => ({ folder: each, height }))))).flat()
  return { dataDir, genesis, rules, trust: { chain: rules.chain, trusted: rules.periods[0]! }, folder, kept, there }
}

async function list(options: Options): Promise<void> {
  const [{ there, dataDir }, { partCount, totalBytes }] = await Promise.all([open(options), import('../../state/snapshot/format.ts')])
  const found = []
  for (const { folder, height } of there) {
    const { id, manifest } = await folder.manifest(height)
    found.push({ height, index: Number(manifest.index), id: toHex(id), parts: partCount(manifest), bytes: totalBytes(manifest), certified: await folder.proof(height) !== undefined, path: folder.of(height) })
  }
  if (options.json === true) return printJson({ snapshots: found })
  if (found.length === 0) return print(`no snapshot in ${join(dataDir, 'snapshots')} yet`)
  print(table([['HEIGHT', 'PARTS', 'MIB', 'CERTIFIED', 'ID'], ...found.map(({ height, parts, bytes, certified, id }) => [String(height), String(parts), (bytes / 1024 / 1024).toFixed(1), certified ? 'yes' : 'not yet', `${id.slice(0, 16)}…`])]))
}

async function verify(wanted: number | undefined, options: Options): Promise<void> {
  const [{ there, folder: { path }, trust }, { verifySnapshot }] = await Promise.all([open(options), import('../../node/snapshot/verify.ts')])
  const chosen = there.filter(({ height }) => wanted === undefined || height === wanted)
  if (there.length === 0) throw new SteleError({ code: 'SNAPSHOT_NOT_FOUND', message: 'there is no snapshot in this folder', details: { path } })
  if (chosen.length === 0) throw new SteleError({ code: 'SNAPSHOT_NOT_FOUND', message: 'there is no snapshot at this height in this folder', details: { height: wanted, path, there: there.map(({ height }) => height) } })
  const results: unknown[] = []
  const progress = process.stderr.isTTY && options.json !== true
  for (const { folder, height } of chosen) {
    try {
      const report = await verifySnapshot(folder, height, trust, { share: 1, onProgress: (done, of) => { if (progress) process.stderr.write(`\r\u001b[Ksnapshot ${height}: part ${done} of ${of}`) } })
      if (progress) process.stderr.write('\r\u001b[K')
      results.push({ valid: true, ...report, id: toHex(report.id) })
      if (options.json !== true) print(`${good('✓')} snapshot ${height}: ${report.parts} parts, ${report.leaves} values, certified by nodes ${report.certifiedBy.join(', ')}`)
    } catch (error) {
      if (progress) process.stderr.write('\r\u001b[K')
      if (!(error instanceof SteleError) || error.code === 'INVARIANT_BROKEN') throw error
      results.push({ valid: false, height, error: { code: error.code, message: error.message, details: error.details } })
      if (options.json !== true) print(`${bad('✗')} snapshot ${height}: ${explain(error)}\n→ ${NO_DAMAGE.has(error.code) ? nextStep(error.code) : `delete ${folder.of(height)}; the node creates a new one or downloads one from another member`}`)
      process.exitCode = EXIT.verificationFailed
    }
  }
  if (options.json === true) printJson({ snapshots: results })
}

async function create(options: Options): Promise<void> {
  const [place, { createOffline }, { partCount }] = await Promise.all([open(options), import('../../node/snapshot/offline.ts'), import('../../state/snapshot/format.ts')])
  const height = await createOffline(place)
  const { id, manifest } = await place.kept.manifest(height)
  if (options.json === true) return printJson({ height, id: toHex(id), parts: partCount(manifest), path: place.kept.of(height) })
  print(`${good('✓')} snapshot of height ${height} in ${place.kept.of(height)}`)
}

// `stele vault`: moves a stopped node's ciphertext between its disk and an S3 bucket.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Option } from 'commander'
import type { Command } from 'commander'
import { noMetrics, silentLogger, type Logger } from '../../../primitives/ports.ts'
import { createVaultMetrics } from '../../../vault/metrics.ts'
import type { DriverName, VaultPlace } from '../../../vault/s3/placement.ts'
import { explain, good, print, printJson, say } from '../../support/output.ts'

const PROGRESS_MS = 2_000
const logger: Logger = {
  ...silentLogger,
  warn: (values, text) =>
    say(`warning: ${text}${'error' in values ? `: ${explain(values.error)}` : ''}`),
}
const parts = { logger, metrics: createVaultMetrics(noMetrics) }

interface Options {
  readonly config: string
  readonly json?: boolean
}

export function register(program: Command): void {
  const vault = program
    .command('vault')
    .description("move a node's ciphertext between its disk and an S3 bucket")
    .addHelpText(
      'after',
      `
Examples:
  stele vault move --config config.yaml --to s3
  stele vault claim --config config.yaml`,
    )
  const command = (name: string, description: string): Command =>
    vault
      .command(name)
      .description(description)
      .requiredOption('--config <file>', 'the configuration of the node, which must be stopped')
      .option('--json', 'print one line of JSON')
  command('move', 'copy every blob to the other driver, and verify it there')
    .addOption(
      new Option('--to <driver>', 'where the blobs go')
        .choices(['s3', 'disk'])
        .makeOptionMandatory(),
    )
    .option('--delete-source', 'delete the old copies once every blob is verified')
    .addHelpText(
      'after',
      `
Examples:
  stele vault move --config config.yaml --to s3
  stele vault move --config config.yaml --to s3 --delete-source
  stele vault move --config config.yaml --to disk

The bucket is vault.s3 in the configuration. After an interruption, repeat the command. When it has
finished, set vault.driver. Erasures do not reach the old copies until you use --delete-source.`,
    )
    .action(move)
  command('claim', 'make the configured driver the vault of this node, whatever it holds')
    .addHelpText(
      'after',
      `
Examples:
  stele vault claim --config config.yaml

Use it when this node replaces the one that owned the bucket, or when the blobs are lost. The previous
owner must never run again. Nothing is deleted, and the node fetches what it lacks from other members.`,
    )
    .action(claim)
}

async function withStoppedNode<T>(
  path: string,
  task: (place: VaultPlace) => Promise<T>,
): Promise<T> {
  const { loadConfig } = await import('../../../node/config/config.ts')
  const { vaultPlaceOf } = await import('../../../node/config/vault-place.ts')
  const { mustOwnData } = await import('../../../host/files.ts')
  const { readGenesis } = await import('../../../host/genesis-file.ts')
  const { takeLock } = await import('../../../host/lock.ts')
  const { chainIdOf } = await import('../../../primitives/genesis.ts')
  const config = loadConfig(path)
  const place = vaultPlaceOf(config, chainIdOf(readGenesis(config.genesis)))
  mustOwnData(config.dataDir)
  mkdirSync(config.dataDir, { recursive: true, mode: 0o700 })
  const unlock = await takeLock(join(config.dataDir, 'node.lock'))
  try {
    return await task(place)
  } finally {
    await unlock()
  }
}

async function move(options: Options & { to: DriverName; deleteSource?: boolean }): Promise<void> {
  const { to, deleteSource = false, json } = options
  const { moveVault } = await import('../../../vault/s3/move.ts')
  let shownAt = -Infinity
  const onProgress = (step: string, done: number, total: number): void => {
    if (json || (done < total && performance.now() - shownAt < PROGRESS_MS)) return
    shownAt = performance.now()
    say(`${step}: ${done} of ${total} blobs`)
  }
  await withStoppedNode(options.config, async (place) => {
    const report = await moveVault(place, { to, deleteSource, onProgress }, parts)
    if (json) return printJson({ driver: to, ...report })
    const { copied, bytes, skipped, deleted } = report
    const size = `${(bytes / 2 ** 20).toFixed(1)} MiB`
    print(`${good('✓')} the vault is on ${to}`)
    print(`blobs: ${copied} copied (${size}), ${skipped} already there, ${deleted} deleted`)
    if (place.driver !== to) print(`→ set vault.driver to ${to} in ${options.config}`)
    if (!deleteSource) print('→ repeat with --delete-source: erasures do not reach the old copies')
  })
}

async function claim({ config, json }: Options): Promise<void> {
  const { claimPlace } = await import('../../../vault/s3/placement.ts')
  await withStoppedNode(config, async (place) => {
    await claimPlace(place, parts)
    if (json) printJson({ driver: place.driver })
    else print(`${good('✓')} the vault of this node is on ${place.driver}`)
  })
}

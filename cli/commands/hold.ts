import type { Command } from 'commander'
import { EXIT, print, printJson } from '../support/output.ts'

interface Options { readonly config: string; readonly json?: boolean }

export function register(program: Command): void {
  const hold = program.command('hold').description('inspect or release a node that is quarantined because its results differ from the cluster\'s')
    .addHelpText('after', `
Examples:
  stele hold show --config node.yaml
  stele hold release --config node.yaml      after you have fixed the cause

A quarantined ("held") node serves no requests, even after a restart. Typical causes are a wrong
software version and faulty memory.`)
  const common = (command: Command): Command => command.requiredOption('--config <file>', 'node configuration file').option('--json', 'print one line of JSON')
  common(hold.command('show').description('show the first block, transaction and state key where the node differs'))
    .addHelpText('after', '\nExamples:\n  stele hold show --config node.yaml --json\n\nExits with 3 if the node is quarantined, otherwise with 0.')
    .action(show)
  common(hold.command('release').description('lift the quarantine; at its next start the node executes the block again, and is quarantined again if it still differs'))
    .addHelpText('after', '\nExamples:\n  stele hold release --config node.yaml && stele start --config node.yaml\n\nA node that committed a block which the cluster did not cannot be released (HOLD_FORKED).\nReplace it with a node that has a new id.')
    .action(release)
}

async function dataDirOf(path: string): Promise<string> {
  const { loadConfig } = await import('../../node/config/config.ts')
  return loadConfig(path).dataDir
}

async function show({ config, json }: Options): Promise<void> {
  const { readHold } = await import('../../node/divergence/quarantine.ts')
  const hold = readHold(await dataDirOf(config))
  if (hold !== undefined) process.exitCode = EXIT.notReady
  if (json === true) return printJson(hold ?? { code: null })
  print(hold === undefined ? 'the node is not held' : `held since ${new Date(hold.sinceMs).toISOString()}\n${hold.reason}`)
}

async function release({ config, json }: Options): Promise<void> {
  const { releaseHold } = await import('../../node/divergence/quarantine.ts')
  const hold = releaseHold(await dataDirOf(config))
  if (json === true) printJson({ released: hold })
  else print(`released; start the node again: it executes block ${hold.height} again, and is held again if its result still differs`)
}

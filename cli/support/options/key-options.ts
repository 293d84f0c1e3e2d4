/** Options that give each of an institution's three key files its own passphrase. */
import { resolve } from 'node:path'
import type { Command } from 'commander'
import { ownPassphrase } from '../../../keystore/key-passphrase.ts'
import type { KeyPassphrases } from '../../../keystore/member-keys.ts'

const KEYS = ['governance', 'operator', 'node'] as const

export type KeyPassphraseFiles = {
  readonly [Key in (typeof KEYS)[number] as `${Key}PassphraseFile`]?: string
}

export function keyPassphraseOptions(command: Command): Command {
  for (const key of KEYS) {
    const help = `file containing a separate passphrase for ${key}.json`
    command.option(`--${key}-passphrase-file <file>`, help)
  }
  return command
}

/** Adds `--offline` to a command that has `--governance`, and lets it stand for that option. */
export function offlineOption(command: Command): Command {
  return command
    .option('--offline <folder>', 'the offline folder from `stele setup`, instead of --governance')
    .on('option:offline', (folder: string) =>
      command.setOptionValueWithSource(
        'governance',
        command.getOptionValue('governance') ?? resolve(folder, 'governance.json'),
        'cli',
      ),
    )
}

/** Calls `shared` at most once, for the keys that have no passphrase of their own. */
export async function keyPassphrases(
  files: KeyPassphraseFiles,
  shared: () => Promise<string>,
): Promise<KeyPassphrases> {
  let common: string | undefined
  const of = async (key: (typeof KEYS)[number]): Promise<string> =>
    (await ownPassphrase(key, { passphraseFile: files[`${key}PassphraseFile`] })) ??
    (common ??= await shared())
  return {
    governance: await of('governance'),
    operator: await of('operator'),
    node: await of('node'),
  }
}

/** Finds the passphrase of each of an institution's keys. See docs/operators/keys.md for the order. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { SteleError } from '../primitives/error.ts'
import { readPassphrase } from './passphrase.ts'

export type KeyName = 'governance' | 'operator' | 'node' | 'master' | 'backup'

/** The keys of a configuration file, or a command's options, that name a passphrase. */
export interface PassphraseSettings {
  readonly passphraseFile?: string | undefined
  readonly passphraseCommand?: readonly string[] | undefined
}

export interface MasterPassphraseSettings {
  readonly masterPassphraseFile?: string | undefined
  readonly masterPassphraseCommand?: readonly string[] | undefined
}

/** The passphrase that is set for this key alone: in a file, by a command or as a credential. */
export async function ownPassphrase(
  key: KeyName,
  { passphraseFile: file, passphraseCommand: command }: PassphraseSettings,
): Promise<string | undefined> {
  if (file !== undefined) return readPassphrase({ file })
  if (command !== undefined) return readPassphrase({ command })
  const folder = process.env['CREDENTIALS_DIRECTORY']
  const credential = folder ? join(folder, `${key}-passphrase`) : undefined
  if (credential === undefined || !existsSync(credential)) return undefined
  return readPassphrase({ file: credential })
}

/** The key's own passphrase, then `STELE_PASSPHRASE`, then a prompt. Throws PASSPHRASE_*. */
export async function keyPassphrase(key: KeyName, settings: PassphraseSettings): Promise<string> {
  const terminal = { input: process.stdin, output: process.stderr }
  return (
    (await ownPassphrase(key, settings)) ??
    readPassphrase({ environment: process.env, terminal }, `Passphrase of the ${key} key: `)
  )
}

/** Undefined if the custodian's master key shares the operator's passphrase. */
export const ownMasterPassphrase = (
  settings: MasterPassphraseSettings,
): Promise<string | undefined> =>
  ownPassphrase('master', {
    passphraseFile: settings.masterPassphraseFile,
    passphraseCommand: settings.masterPassphraseCommand,
  })

/**
 * Checks the setting `NAMECommand` of the configuration file at `path`, and resolves a program
 * such as `./get-secret` against that file's folder. Throws `CONFIG_INVALID`.
 */
export function configuredCommand(
  path: string,
  name: string,
  [program = '', ...args]: readonly string[],
  file: string | undefined,
): string[] {
  if (file !== undefined || program === '') {
    const rule =
      program === '' ? 'must name a program' : `must not be set together with ${name}File`
    const details = { path, key: `${name}Command`, rule }
    const message = 'the configuration file breaks a rule'
    throw new SteleError({ code: 'CONFIG_INVALID', message, details })
  }
  return [program.includes('/') ? resolve(path, '..', program) : program, ...args]
}

/** The options with which a printed command names a member's files. */
import { existsSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'

/** Where a command that was given no configuration looks for the folder of `stele setup`. */
const USUAL_FOLDERS = ['.', '/srv/stele']

export interface OwnFiles {
  /** For a command that only asks a node. */
  readonly node: readonly string[]
  /** For a command that needs no governance key. */
  readonly config: readonly string[]
  /** As `config`, for a command that another member runs. */
  readonly theirs: readonly string[]
  /** For a vote. Each member puts in its own files. */
  readonly keys: readonly string[]
}

export const MANUAL_FILES: OwnFiles = {
  node: ['--rpc', 'URL'],
  config: ['--config', 'custodian.yaml'],
  theirs: ['--config', 'custodian.yaml'],
  keys: ['--config', 'custodian.yaml', '--governance', 'governance.json'],
}

export const siteFiles = (dir: string): OwnFiles => ({
  node: ['--dir', resolve(dir)],
  config: ['--dir', resolve(dir)],
  theirs: ['--dir', 'DIR'],
  keys: ['--dir', 'DIR', '--offline', 'OFFLINE'],
})

/** Chooses `--dir` and `--offline` if `stele setup` made the folder of this configuration file. */
export function ownFiles(config: string | undefined): OwnFiles {
  const folders = config === undefined ? USUAL_FOLDERS : [dirname(config)]
  const dir = folders.find((each) => existsSync(resolve(each, 'site.json')))
  return dir === undefined ? MANUAL_FILES : siteFiles(dir)
}

/** The option that gives a command the governance key, with a placeholder. */
export const keyOption = (config: string): string =>
  ownFiles(config) === MANUAL_FILES ? '--governance FILE' : '--offline OFFLINE'

/** Names this very configuration file, by its folder if that is possible. */
export function configOptions(config: string): readonly string[] {
  const own = basename(config) === 'custodian.yaml' ? ownFiles(config) : MANUAL_FILES
  return own === MANUAL_FILES ? ['--config', config] : own.config
}

/** The arguments with which another member votes yes. */
export const voteCommand = (proposal: string, own: OwnFiles, ...flags: string[]): string[] => [
  ...['member', 'vote', proposal],
  ...flags,
  ...own.keys,
]

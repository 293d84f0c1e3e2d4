// What `stele --version` prints: the release, and after a `+` the sources it was built from.
// Nodes tell each other the release alone (version.ts).
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { IS_CHECKOUT, PACKAGE_ROOT } from './package-root.ts'
import { STELE_VERSION } from './version.ts'

/** What the program is made of. Changes to tests and docs do not make another build. */
export const SOURCES: readonly string[] =
  'package.json add-ons cedar cli client clinical consensus contracts custodian custodian-api datasets gateway host institution interop keystore main node p2p portal primitives privacy rpc scripts state storage vault'.split(
    ' ',
  )

/** The version of the running code. The build writes it to dist/VERSION. */
export function buildVersion(): string {
  if (IS_CHECKOUT) return versionOfSources(PACKAGE_ROOT)
  return readFileSync(join(PACKAGE_ROOT, 'dist/VERSION'), 'utf8').trim()
}

/**
 * `<release>+g<commit>` for a clean checkout, `<release>+g<commit>.modified.<hash>` for a changed
 * one, and `<release>+src.<hash>` where git cannot tell, as in the container image.
 */
export function versionOfSources(root: string): string {
  const git = gitState(root)
  if (git === undefined) return `${STELE_VERSION}+src.${hashSources(root)}`
  return `${STELE_VERSION}+g${git.commit}${git.modified ? `.modified.${hashSources(root)}` : ''}`
}

function gitState(root: string): { commit: string; modified: boolean } | undefined {
  // Without this check git would answer for a repository that merely contains the folder.
  if (!existsSync(join(root, '.git'))) return undefined
  const args = ['--no-optional-locks', 'status', '--porcelain=v2', '--branch', '-unormal']
  const { status, stdout } = spawnSync('git', [...args, '--', ...SOURCES], {
    cwd: root,
    encoding: 'utf8',
  })
  const commit = status === 0 ? /^# branch\.oid ([0-9a-f]{10})/m.exec(stdout)?.[1] : undefined
  return commit === undefined ? undefined : { commit, modified: /^[^#\n]/m.test(stdout) }
}

function hashSources(root: string): string {
  const hash = createHash('sha256')
  const add = (path: string): void => {
    const found = statSync(join(root, path), { throwIfNoEntry: false })
    if (found?.isDirectory()) {
      for (const name of readdirSync(join(root, path)).sort()) add(`${path}/${name}`)
    } else if (found !== undefined && /\.(?:tsx?|js|json|wasm|css|html)$|\/stele$/.test(path)) {
      hash.update(`${path}\0${found.size}\0`).update(readFileSync(join(root, path)))
    }
  }
  SOURCES.forEach(add)
  return hash.digest('hex').slice(0, 10)
}

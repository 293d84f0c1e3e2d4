// Installs outside tools once for each user, in a folder that all checkouts share.
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, join } from 'node:path'

const CACHE = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'stele-interop')

/** Runs a program to its end. A failure carries the end of its output. */
export function run(program: string, args: readonly string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    execFile(program, args, { maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) => {
      if (error === null) return resolve()
      const reason =
        error.code === 'ENOENT'
          ? 'is not installed: see docs/contributors/testing.md'
          : `failed:\n${(stdout + stderr).slice(-4000)}`
      reject(new Error(`${program} ${reason}`, { cause: error }))
    })
  })
}

/**
 * The folder that `install` filled for this `recipe`. Each attempt gets a folder of its own, and
 * the first to finish publishes it with a symbolic link. So concurrent runs need no lock, a killed
 * run leaves nothing that is used, and no folder moves, which a Python venv would not survive.
 */
export async function installed(
  name: string,
  recipe: string,
  install: (folder: string) => Promise<void>,
): Promise<string> {
  const hash = createHash('sha256').update(recipe).digest('hex').slice(0, 12)
  const link = join(CACHE, `${name}-${hash}`)
  if (existsSync(link)) return link
  await mkdir(CACHE, { recursive: true })
  const folder = await mkdtemp(`${link}.`)
  try {
    await install(folder)
    await symlink(basename(folder), link)
  } catch (error) {
    await rm(folder, { recursive: true, force: true })
    if (!existsSync(link)) throw error
  }
  return link
}

// Puts the package's own Node on the PATH of npm's scripts. npm 10 deletes that link when it skips
// the build for the other processor, because both builds name the same command.
import { spawnSync } from 'node:child_process'
import { lstatSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'

export function linkOwnNode(root) {
  const commands = join(root, 'node_modules', '.bin')
  const link = join(commands, 'node')
  if (lstatSync(link, { throwIfNoEntry: false }) !== undefined) return
  const target = join('..', `node-linux-${process.arch}`, 'bin', 'node')
  // It is absent on other systems, and cannot start without glibc.
  if (spawnSync(join(commands, target), ['--version']).status === 0) symlinkSync(target, link)
}

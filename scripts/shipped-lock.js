// Copies the lock file into the package. An installation that starts from this copy gets the tested
// versions. It is no npm-shrinkwrap.json, because npm ignores that in a package from a file or git.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export function writeShippedLock(root) {
  const { lockfileVersion, packages } = JSON.parse(readFileSync(join(root, 'package-lock.json')))
  // Without addresses, npm uses the installer's registry. The checksums still apply.
  for (const entry of Object.values(packages)) delete entry.resolved
  // The installation's folder depends on Stele alone, so npm drops every entry that Stele does not need.
  const lock = { lockfileVersion, packages: { ...packages, '': {} } }
  writeFileSync(join(root, 'dist/package-lock.json'), `${JSON.stringify(lock, null, 2)}\n`)
}

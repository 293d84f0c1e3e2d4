// Makes an empty project with the package `stele-sdk`, and reads the files that its README shows.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ROOT } from '../helpers/runner/jobs.ts'
import { runIn } from './run-in.ts'

/** What the README's program prints: the stored record, and then the entry of its read. */
export const PRINTED = /"valueString": ?"A\+"[^]*^Dr Rao asked in block \d+: first visit$/m

/** Returns the project's folder. The installation fails if a package rejects the Node of `env`. */
export async function installSdk(t, env) {
  const project = mkdtempSync(join(tmpdir(), 'st-sdk-'))
  t.teardown(() => rmSync(project, { recursive: true, force: true }))
  const tarball = await runIn(ROOT, env, 'npm', 'run', '--silent', 'pack:sdk', '--', project)
  writeFileSync(join(project, 'package.json'), '{}\n')
  const flags = ['--engine-strict', '--prefer-offline', '--no-audit', '--no-fund']
  await runIn(project, env, 'npm', 'install', ...flags, tarball.trim())
  return project
}

/** Saves the block that follows "as `NAME`" in the installed README. `constants` are source text. */
export function saveFromReadme(project, name, constants = {}) {
  const readme = readFileSync(join(project, 'node_modules/stele-sdk/README.md'), 'utf8')
  const after = readme.split(`as \`${name}\``)[1]
  if (after === undefined) throw new Error(`the README does not show ${name}`)
  let [, code] = /^```\w+\n(.*?)^```$/ms.exec(after)
  for (const [constant, value] of Object.entries(constants)) {
    const line = new RegExp(`^const ${constant} = .*`, 'm')
    if (!line.test(code)) throw new Error(`${name} has no constant ${constant}`)
    code = code.replace(line, () => `const ${constant} = ${value}`)
  }
  writeFileSync(join(project, name), code)
}

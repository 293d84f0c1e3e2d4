// Lists the source files of all commands, those of the add-ons included.
import { globSync } from 'node:fs'
import { ROOT } from '../../../docs/generate/sources.ts'

export const commandFiles = () =>
  globSync('{cli/commands,add-ons/*/cli}/**/*.ts', { cwd: ROOT }).map(
    (path) => new URL(path, ROOT).href,
  )

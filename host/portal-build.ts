/** Finds the built portal, and in a checkout builds it again after a change. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { SteleError } from '../primitives/error.ts'
import { IS_CHECKOUT, PACKAGE_ROOT } from './package-root.ts'

export const PORTAL_FOLDER: string = join(PACKAGE_ROOT, 'dist/portal')

export async function buildPortalIfChanged(): Promise<void> {
  if (!IS_CHECKOUT) return
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const args = [join(PACKAGE_ROOT, 'scripts/build-portal.js')]
  await promisify(execFile)(process.execPath, args, { env }).catch((cause: unknown) => {
    const said = String((cause as { stderr?: string }).stderr).slice(0, 2000)
    const message = 'the portal could not be built; run `npm install --include=dev`'
    throw new SteleError({ code: 'CHILD_FAILED', message, details: { said }, cause })
  })
}

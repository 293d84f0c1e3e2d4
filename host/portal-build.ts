/** Finds the built portal and manual, and in a checkout builds them again after a change. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { SteleError } from '../primitives/error.ts'
import { IS_CHECKOUT, PACKAGE_ROOT } from './package-root.ts'

export const PORTAL_FOLDER: string = join(PACKAGE_ROOT, 'dist/portal')
export const MANUAL_FOLDER: string = join(PACKAGE_ROOT, 'dist/docs')

async function buildIfChanged(part: 'portal' | 'manual', signal?: AbortSignal): Promise<void> {
  if (!IS_CHECKOUT) return
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const args = [join(PACKAGE_ROOT, `scripts/build-${part}.js`)]
  await promisify(execFile)(process.execPath, args, { env, signal }).catch((cause: unknown) => {
    const said = String((cause as { stderr?: string }).stderr).slice(0, 2000)
    const message = `the ${part} could not be built; run \`npm install --include=dev\``
    throw new SteleError({ code: 'CHILD_FAILED', message, details: { said }, cause })
  })
}

export const buildPortalIfChanged = (): Promise<void> => buildIfChanged('portal')

export const buildManualIfChanged = (signal?: AbortSignal): Promise<void> =>
  buildIfChanged('manual', signal)

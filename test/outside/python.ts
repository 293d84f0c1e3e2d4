// Provides Python tools that share no code with ours. Needs Python 3.15, with venv.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { installed, run } from './cache.ts'

const PACKAGES = ['fhirpy==2.3.1', 'smart-fetch==1.0.3']

/** The `bin` folder of a venv, with `python` (which can import fhirpy) and `smart-fetch`. */
export const pythonWithClients = (): Promise<string> => pythonWith(PACKAGES)

/** The `bin` folder of a venv whose `python` can import pyx12. */
export const pythonWithPyx12 = (): Promise<string> => pythonWith(['pyx12==4.1.0'])

/** The `bin` folder of a venv whose `python` can import SMART's fhirclient. */
export const pythonWithFhirclient = (): Promise<string> => pythonWith(['fhirclient==4.4.0'])

/**
 * The `bin` folder of a venv whose `python` can import statsmodels. pip would compile 70 MB of
 * sources, of which one test imports a small part once.
 */
export const pythonWithStatsmodels = (): Promise<string> =>
  pythonWith(['statsmodels==0.15.0'], '--no-compile')

/** The `bin` folder of a venv whose `python` can import aiosmtpd. */
export const pythonWithAiosmtpd = (): Promise<string> => pythonWith(['aiosmtpd==1.4.6'])

/** The `bin` folder of a venv with the requirements of examples/python/. */
export function pythonForExample(): Promise<string> {
  const file = join(import.meta.dirname, '../../examples/python/requirements.txt')
  return pythonWith(readFileSync(file, 'utf8').trim().split('\n'))
}

async function pythonWith(packages: readonly string[], ...flags: string[]): Promise<string> {
  // A venv works only with the interpreter that made it.
  const python = execFileSync('python3', ['-c', 'import sys; print(sys.base_prefix, sys.version)'])
  const venv = await installed('python', `${python}${packages}`, async (folder) => {
    await run('python3', ['-m', 'venv', folder])
    const install = ['-m', 'pip', 'install', '--quiet', ...flags]
    await run(join(folder, 'bin/python'), [...install, ...packages])
  })
  return join(venv, 'bin')
}

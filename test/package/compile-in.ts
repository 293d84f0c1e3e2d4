// Runs the checkout's TypeScript compiler strictly in another project.
import { join } from 'node:path'
import { ROOT } from '../helpers/runner/jobs.ts'
import { runIn } from './run-in.ts'

/** Returns the files that it read, one a line. */
export const compileIn = (project, env, ...args) =>
  runIn(
    project,
    { ...env, GOGC: '400' },
    process.execPath,
    join(ROOT, 'node_modules/typescript/bin/tsc'),
    '--strict',
    // Parallel checkers repeat each other's work. The package's declarations are still checked.
    '--singleThreaded',
    '--skipDefaultLibCheck',
    '--listFiles',
    '--target',
    'es2022',
    ...args,
  )

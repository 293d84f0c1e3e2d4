// Keeps tests, and the commands that they start, away from the developer's saved contexts and
// compile cache. Every helper that runs `stele` imports this.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'

const folder = mkdtempSync(join(tmpdir(), 'stele-home-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))

process.env['STELE_CONTEXTS'] = join(folder, 'contexts.json')
process.env['STELE_TEST_KEYS'] = folder
process.env['NODE_COMPILE_CACHE'] ??= resolve(
  import.meta.dirname,
  '../../node_modules/.cache/compiled',
)

/** These processes end too soon to gain from a small heap or from V8's slowest compiler. */
const V8_FLAGS = ['--min-semi-space-size=16', '--initial-old-space-size=256', '--max-opt=2']
/** For each process that runs commands. */
export const NODE_FLAGS = [`--import=${import.meta.resolve('./remember-keys.js')}`, ...V8_FLAGS]

process.env['STELE_NODE_FLAGS'] ??= NODE_FLAGS.join(' ')

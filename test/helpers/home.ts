// Keeps tests, and the commands that they start, away from the developer's saved contexts and
// compile cache. Every helper that runs `stele` imports this.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { HEAP_FLAGS, TEST_FILE_FLAGS } from './runner/heap.ts'

const folder = mkdtempSync(join(tmpdir(), 'stele-home-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))

process.env['STELE_CONTEXTS'] = join(folder, 'contexts.json')
process.env['STELE_TEST_KEYS'] = folder
process.env['NODE_COMPILE_CACHE'] ??= resolve(
  import.meta.dirname,
  '../../node_modules/.cache/compiled',
)

const preload = (path) => `--import=${import.meta.resolve(path)}`

/**
 * These processes end too soon to gain from a small heap or from V8's slowest compiler. They also
 * outnumber the cores, so V8's helper threads only add work.
 */
const V8_FLAGS = [
  ...HEAP_FLAGS,
  '--max-opt=2',
  '--no-flush-bytecode',
  '--no-memory-reducer',
  '--no-concurrent-recompilation',
  '--single-threaded-gc',
]
/** For each process that runs commands. */
export const NODE_FLAGS = [
  preload('./compile-ahead.js'),
  preload('./preloads/long-patience.js'),
  preload('./preloads/remember-keys.js'),
  preload('./preloads/short-life.js'),
  ...V8_FLAGS,
]
/** For a demo or a simulator that a test runs from its sources. It then loads as fast as a test file. */
export const SCRIPT_FLAGS = [preload('./bundles/use-libraries.ts'), ...TEST_FILE_FLAGS]

process.env['STELE_NODE_FLAGS'] ??= NODE_FLAGS.join(' ')

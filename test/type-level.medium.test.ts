// Test files named *types.test.ts make their claims in types. `npm run types` checks source only,
// so this test runs the compiler on them. The compiler also fails if there is no such file.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'

t.setTimeout(290_000)

t.test('the type-level tests compile', async (t) => {
  const tsc = join(import.meta.dirname, '../node_modules/.bin/tsc')
  const project = join(import.meta.dirname, 'tsconfig.types.json')
  // Each further thread would infer the same types again.
  const args = ['-p', project, '--singleThreaded']
  const env = { GOGC: '400', ...process.env }
  const { status, stdout, stderr } = spawnSync(tsc, args, { env, encoding: 'utf8' })
  t.strictSame({ status, output: stdout + stderr }, { status: 0, output: '' })
})

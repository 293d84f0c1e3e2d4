// Test files named *types.test.ts make their claims in types. `npm run types` checks source only,
// so this test runs the compiler on them. The compiler also fails if there is no such file.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'

t.setTimeout(290_000)

const tsc = join(import.meta.dirname, '../node_modules/.bin/tsc')

t.test('the type-level tests compile', async (t) => {
  const project = join(import.meta.dirname, 'tsconfig.types.json')
  // Each further thread would infer the same types again.
  const args = ['-p', project, '--singleThreaded']
  const env = { GOGC: '400', ...process.env }
  const { status, stdout, stderr } = spawnSync(tsc, args, { env, encoding: 'utf8' })
  t.strictSame({ status, output: stdout + stderr }, { status: 0, output: '' })
})

// One `/// <reference lib>` in the types of a library would let any newer feature pass the check.
t.test('the code for browsers is checked against ES2024', async (t) => {
  const project = join(import.meta.dirname, '../portal')
  const { stdout } = spawnSync(tsc, ['-p', project, '--listFilesOnly'], { encoding: 'utf8' })
  const newer = stdout.match(/(?<=\/lib\.)es(?:next|202[5-9]|20[3-9]\d).*(?=\.d\.ts$)/gm)
  t.strictSame(newer.sort(), ['es2025.float16', 'esnext.disposable'], "Node's types bring these")
  const { exports, imports } = JSON.parse(readFileSync(join(project, '../package.json'), 'utf8'))
  const { './node': _forNode, ...entries } = exports
  const sources = [
    ...Object.values(entries).flatMap((entry) => entry['stele-source'] ?? []),
    ...Object.values(imports).map(({ browser }) => browser),
  ]
  for (const source of sources) t.ok(stdout.includes(`${source.slice(1)}\n`), source)
})

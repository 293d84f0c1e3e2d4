// A declaration that takes several names from an array literal makes the reader count positions.
// The linter has no rule for that, so this file looks for it in all code that the formatter covers.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parseSync, Visitor } from 'vite'
import { SOURCES } from '../host/build-version.ts'

const ROOT = join(import.meta.dirname, '..')
const textOf = (file) => readFileSync(join(ROOT, file), 'utf8')

/** The lines of `source` on which such a declaration begins. */
function joinedLines(file, source) {
  // Parsing takes most of the time.
  if (!/\](?::[^=]+)? =\s+\[/.test(source)) return []
  const lines = []
  function check({ id, init, start }) {
    const value = init?.type === 'TSAsExpression' ? init.expression : init
    if (id.type !== 'ArrayPattern' || value?.type !== 'ArrayExpression') return
    // With a spread, the positions are known only at run time.
    if (value.elements.some((element) => element?.type === 'SpreadElement')) return
    lines.push(source.slice(0, start).split('\n').length)
  }
  const { program, errors } = parseSync(file, source)
  if (errors.length > 0) throw new Error(errors[0].codeframe)
  new Visitor({ VariableDeclarator: check }).visit(program)
  return lines
}

t.test('the scan finds joined declarations, and no other use of an array', async (t) => {
  for (const joined of [
    'const [a, b] = [1, 2]',
    'let [a, b]: [number, string[]] = [\n0, []]',
    'const [{ a }, b = 1] = [c, d] as const',
    'for (let [a, b] = [0, 1]; ; ) {}',
  ])
    t.same(joinedLines('a.ts', `\n${joined}`), [2], joined)
  for (const other of [
    'const [a, b] = await Promise.all([c, d])',
    'const [a, b] = [c, d].map(f)',
    'const [a] = [...b, c]',
    '[a, b] = [b, a]',
  ])
    t.same(joinedLines('a.ts', other), [], other)
})

t.test('each declaration has a statement of its own', async (t) => {
  const unformatted = new Set(textOf('.prettierignore').split('\n'))
  const files = globSync(`{${SOURCES},bench,docs,examples,test}/**/*.{ts,tsx,js}`, { cwd: ROOT })
  t.ok(files.includes('gateway/gateway.ts'), 'the source was found')
  const found = files
    .filter((file) => !unformatted.has(`/${file}`))
    .flatMap((file) => joinedLines(file, textOf(file)).map((line) => `${file}:${line}`))
  t.same(found, [])
})

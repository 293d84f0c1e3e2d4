// Files that import each other in a circle can only be understood together. Imports of types and
// dynamic imports count too, which the linter's rule leaves out.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { readSources, ROOT } from '../docs/generate/sources.ts'
import { importsOf } from './imports.ts'

/** The files that lie on a circle, found by Tarjan's algorithm. */
function filesOnCircles(graph) {
  const stack = []
  const depths = new Map()
  const found = []
  /** Returns the least depth on the stack that `file` leads to. */
  function visit(file) {
    if (depths.has(file)) return depths.get(file)
    const depth = stack.push(file) - 1
    depths.set(file, depth)
    const least = Math.min(depth, ...(graph.get(file) ?? []).map(visit))
    if (least < depth) return least
    const group = stack.splice(depth)
    for (const each of group) depths.set(each, Infinity)
    if (group.length > 1) found.push(...group)
    return Infinity
  }
  for (const file of graph.keys()) visit(file)
  return found.sort()
}

t.test('the search finds the files of each circle, and none that only lead to one', async (t) => {
  const graph = { a: ['b'], b: ['c', 'd'], c: ['b', 'e'], d: ['c'], e: ['f'], f: ['g'], g: ['f'] }
  t.same(filesOnCircles(new Map(Object.entries(graph))), ['b', 'c', 'd', 'f', 'g'])
})

t.test('only files of release 0.1.0 lie on a circle', async (t) => {
  const older = new Set(readFileSync(new URL('.prettierignore', ROOT), 'utf8').split('\n'))
  const targetsOf = (source) => importsOf(source).flatMap(({ target }) => target ?? [])
  const graph = new Map((await readSources()).map((source) => [source.path, targetsOf(source)]))
  const newer = () => filesOnCircles(graph).filter((file) => !older.has(`/${file}`))
  t.same(newer(), [])
  graph.get('gateway/core/context.ts').push('gateway/gateway.ts')
  t.ok(newer().includes('gateway/gateway.ts'), 'a planted circle is found')
})

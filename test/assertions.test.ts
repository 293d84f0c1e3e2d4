// tap's loose assertions compare only what the pattern lists. An empty array or object in a pattern
// therefore matches every array or object. Use `t.same`, or `{ length: 0 }` inside a pattern.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parsers } from 'prettier/plugins/babel'
import t from 'tap'

const LOOSE = /^(match|matchStrict|has|hasStrict|resolveMatch|rejects|throws)$/

/** Calls `visit` for each node of a syntax tree. */
function walk(node, visit) {
  if (typeof node !== 'object' || node === null) return
  visit(node)
  for (const [key, child] of Object.entries(node)) if (key !== 'loc') walk(child, visit)
}

/** The empty array and object literals that are part of a pattern. */
function emptyLiterals(pattern) {
  const parts = pattern?.elements ?? pattern?.properties
  if (parts !== undefined) return parts.length === 0 ? [pattern] : parts.flatMap(emptyLiterals)
  if (pattern?.type === 'ObjectProperty') return emptyLiterals(pattern.value)
  if (pattern?.type === 'TSAsExpression') return emptyLiterals(pattern.expression)
  if (pattern?.type !== 'ConditionalExpression') return []
  return [pattern.consequent, pattern.alternate].flatMap(emptyLiterals)
}

/** The lines of `source` on which a loose assertion has an empty pattern. */
async function emptyPatternLines(source) {
  const lines = []
  walk(await parsers['babel-ts'].parse(source, {}), ({ type, callee, arguments: args }) => {
    if (type !== 'CallExpression' || !LOOSE.test(callee.property?.name)) return
    if (callee.object.name === 'assert') return // Node's assertions compare arrays exactly.
    lines.push(...emptyLiterals(args[1]).map(({ loc }) => loc.start.line))
  })
  return lines
}

t.test('the scan finds empty patterns, also nested ones, and nothing else', async (t) => {
  const source = [
    't.match(found, { findings: [] })',
    't.same(found, [])',
    't.match([], { length: 0, list: [1, ...(more ? [2] : [])] })',
    't.rejects(call([]), { details: [{ more: {} }] })',
  ]
  t.same(await emptyPatternLines(source.join('\n')), [1, 4])
})

t.test('no test has an empty array or object in a loose pattern', async (t) => {
  const found = []
  const files = readdirSync(import.meta.dirname, { recursive: true })
  for (const file of files.filter((name) => name.endsWith('.ts'))) {
    const source = readFileSync(join(import.meta.dirname, file), 'utf8')
    // Parsing takes most of the time.
    if (!/[:,[?]\s*(\[\s*\]|\{\s*\})/.test(source)) continue
    for (const line of await emptyPatternLines(source)) found.push(`test/${file}:${line}`)
  }
  t.same(found, [])
})

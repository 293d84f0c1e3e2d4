// tap's loose assertions accept more than they seem to, so this file looks for two kinds of pattern:
//
// - They compare only what the pattern lists, so an empty array or object matches every array or
//   object. Use `t.same`, or `{ length: 0 }` inside a pattern.
// - Most of them take a string as a substring, so 'complete' matches 'incomplete'. Use `t.has`,
//   which compares whole strings, or /^complete$/ inside a pattern.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parseSync, Visitor } from 'vite'
import { SOURCES } from '../host/build-version.ts'
import { longerValuesIn } from './helpers/checks/source-values.ts'

const ROOT = join(import.meta.dirname, '..')
const LOOSE = /^(match(Only)?(Strict)?|has|hasStrict|resolveMatch|rejects|throws)$/
const WITH_WHOLE_STRINGS = /^has/

/** The values at the ends of a pattern, each with the name of the property that holds it. */
function leavesOf(node, key) {
  const parts = node?.elements ?? node?.properties
  if (parts?.length > 0) return parts.flatMap((part) => leavesOf(part, key))
  if (node?.type === 'Property') return leavesOf(node.value, node.key.name ?? node.key.value)
  if (node?.type === 'TSAsExpression' || node?.type === 'ParenthesizedExpression')
    return leavesOf(node.expression, key)
  if (node?.type === 'ConditionalExpression')
    return [node.consequent, node.alternate].flatMap((branch) => leavesOf(branch, key))
  return node ? [{ node, key }] : []
}

/** Describes each pattern in `source` that accepts too much, starting with its line number. */
function weakPatterns(source, longerValues) {
  const found = []
  function report({ start }, problem) {
    found.push(`${source.slice(0, start).split('\n').length}: ${problem}`)
  }
  function check({ callee, arguments: args }) {
    const method = callee.property?.name
    // Node's assertions compare arrays and strings exactly.
    if (!LOOSE.test(method) || callee.object.name === 'assert') return
    for (const { node, key } of leavesOf(args[1])) {
      if ((node.elements ?? node.properties)?.length === 0) report(node, 'the pattern is empty')
      if (typeof node.value !== 'string' || WITH_WHOLE_STRINGS.test(method)) continue
      const [longer] = longerValues(node.value, key)
      if (longer !== undefined) report(node, `'${node.value}' also accepts '${longer}'`)
    }
  }
  const { program, errors } = parseSync('test.ts', source)
  if (errors.length > 0) throw new Error(errors[0].codeframe)
  new Visitor({ CallExpression: check }).visit(program)
  return found
}

t.test('the scan finds empty patterns, also nested ones, and nothing else', async (t) => {
  const source = [
    't.match(found, { findings: [] })',
    't.same(found, [])',
    't.match([], { length: 0, list: [1, ...(more ? [2] : [])] })',
    't.rejects(call([]), { details: [{ more: {} }] })',
  ]
  t.same(weakPatterns(source.join('\n'), longerValuesIn([])), [
    '1: the pattern is empty',
    '4: the pattern is empty',
  ])
})

t.test('the scan finds a string that is part of another value of the same place', async (t) => {
  const product = [
    "type Door = 'locked' | 'unlocked'",
    "const light = isOn ? 'lit' : 'unlit'",
    "const first = { seat: 'taken', fare: 'paid' }",
    "const second = { seat: 'retaken', debt: 'unpaid' }",
    "fail('KEY_LOST')",
    "const ERRORS = {\n  SPARE_KEY_LOST: 'No spare key is left.',\n}",
  ]
  const source = [
    "t.match(car, { doors: [{ state: 'locked' }] })",
    "t.resolveMatch(look(), isDay ? 'unlit' : 'lit')",
    "t.match(ticket, { seat: 'taken', fare: 'paid' })",
    "t.rejects(open(), { code: 'KEY_LOST' })",
    "t.match(car, { state: /^locked$/, before: 'unlocked', note: 'lock' })",
    "t.has(car, { state: 'locked' })",
  ]
  t.same(weakPatterns(source.join('\n'), longerValuesIn(product)), [
    "1: 'locked' also accepts 'unlocked'",
    "2: 'lit' also accepts 'unlit'",
    "3: 'taken' also accepts 'retaken'",
    "4: 'KEY_LOST' also accepts 'SPARE_KEY_LOST'",
  ])
})

t.test('no test has a pattern of either kind', async (t) => {
  const textOf = (file) => readFileSync(join(ROOT, file), 'utf8')
  const product = globSync(`{${SOURCES}}/**/*.{ts,tsx}`, { cwd: ROOT })
  const longerValues = longerValuesIn(product.map(textOf))
  t.ok(longerValues('complete', 'state').includes('incomplete'), "the product's source was read")

  const found = globSync('test/**/*.ts', { cwd: ROOT }).flatMap((file) => {
    const source = textOf(file)
    // Parsing takes most of the time.
    if (!/\.(match|has|resolveMatch|rejects|throws)/.test(source)) return []
    return weakPatterns(source, longerValues).map((problem) => `${file}:${problem}`)
  })
  t.same(found, [])
})

/** fast-check returns a promise, so a test that drops it passes before its property has been tried. */
const DROPPED_PROPERTY = /(?:[^(\s]\s*\n\s*|doesNotThrow\(\s*\(\) =>\s*)fc\.assert\(/

t.test('every test waits for its properties', async (t) => {
  const call = `fc.${'assert'}(property)`
  const drops = (line) => DROPPED_PROPERTY.test(`const property = make()\n  ${line}`)
  t.same([call, `t.doesNotThrow(() => ${call})`].map(drops), [true, true])
  t.same([`await ${call}`, `await t.resolves(\n  ${call})`].map(drops), [false, false])
  const textOf = (file) => readFileSync(join(ROOT, file), 'utf8')
  const files = globSync('test/**/*.ts', { cwd: ROOT })
  t.same(
    files.filter((file) => DROPPED_PROPERTY.test(textOf(file))),
    [],
  )
})

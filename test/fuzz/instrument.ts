// Changes the contracts' source as it is loaded: counts steps, and can take a fix out.
//
// A step is one call of a function or one turn of a loop, in contracts/ or primitives/. The count
// uses neither the cost meter nor a clock. It does not see inside built-in functions or Cedar.
import { hash } from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { parseAst } from 'rolldown/parseAst'

const ROOT = new URL('../../', import.meta.url).href
const COUNTED = /^(?:contracts|primitives)\/.*\.ts$/
const FUNCTION = /^(?:FunctionDeclaration|FunctionExpression|ArrowFunctionExpression)$/
const LOOP = /^(?:For|ForOf|ForIn|While|DoWhile)Statement$/
const STEP = '__steps.count++'

export const steps = { count: 0 }

function withCounters(source) {
  const inserts = []
  function visit(node) {
    const isLoop = LOOP.test(node.type)
    const body = isLoop || FUNCTION.test(node.type) ? node.body : undefined
    const isBlock = body?.type === 'BlockStatement'
    if (isBlock) inserts.push([body.start + 1, `${STEP};`])
    else if (body) inserts.push([body.start, isLoop ? `{${STEP};` : `(${STEP},`])
    for (const child of Object.values(node).flat()) if (child?.type !== undefined) visit(child)
    if (body && !isBlock) inserts.push([body.end, isLoop ? '}' : ')'])
  }
  visit(parseAst(source, { lang: 'ts' }))
  inserts.sort(([a], [b]) => a - b)
  const parts = inserts.map(([at, text], i) => source.slice(inserts[i - 1]?.[0] ?? 0, at) + text)
  return `const __steps = globalThis.steleSteps;${parts.join('')}${source.slice(inserts.at(-1)?.[0] ?? 0)}`
}

/** Under the test runner, the fuzzer's processes parse each source only once between them. */
function withSharedCounters(source) {
  const folder = process.env['STELE_TEST_RUN_FOLDER']
  if (folder === undefined) return withCounters(source)
  const path = join(folder, `counted-${hash('sha256', source)}`)
  if (!existsSync(path)) {
    writeFileSync(`${path}.${process.pid}`, withCounters(source))
    renameSync(`${path}.${process.pid}`, path)
  }
  return readFileSync(path, 'utf8')
}

/** Throws if the source has changed, so that the edit no longer fits exactly once. */
export function edited(source, { file, find, put }) {
  const parts = source.split(find)
  if (parts.length === 2) return parts.join(put)
  throw new Error(`test/fuzz/fixes.ts needs an update: ${file} must hold this once: ${find}`)
}

/** Call it before anything imports a contract. */
export function instrument(edits = []) {
  globalThis.steleSteps = steps
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context)
      const path = url.startsWith(ROOT) ? url.slice(ROOT.length) : ''
      const own = edits.filter(({ file }) => file === path)
      if (own.length === 0 && !COUNTED.test(path)) return loaded
      const source = own.reduce(edited, String(loaded.source))
      return { ...loaded, source: COUNTED.test(path) ? withSharedCounters(source) : source }
    },
  })
}

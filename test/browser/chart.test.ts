// The chart functions in a bare context that has the globals of a web page and nothing of Node.
import { join } from 'node:path'
import { createContext, runInContext } from 'node:vm'
import { build } from 'esbuild'
import t from 'tap'
import { chartBundle } from '../../client/charts/bundle.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'

const { outputFiles } = await build({
  entryPoints: [join(import.meta.dirname, '../../client/index.ts')],
  bundle: true,
  write: false,
  format: 'iife',
  globalName: 'stele',
  platform: 'browser',
  conditions: ['browser'],
  target: 'es2022',
  logLevel: 'silent',
})
const page = createContext({
  atob,
  btoa,
  TextEncoder,
  TextDecoder,
  crypto,
  URL,
  AbortController,
  AbortSignal,
  setTimeout,
  clearTimeout,
  Uint8Array,
})
runInContext(outputFiles[0].text, page)
const stele = runInContext('stele', page)

t.test('a page has the chart actions, and checks a filter before it asks', async (t) => {
  for (const name of [
    'readMergedChart',
    'watchChart',
    'listPatients',
    'grantConsentEverywhere',
    'revokeConsentEverywhere',
  ])
    t.equal(typeof stele[name], 'function', name)
  const code = await stele.readChart({}, { since: 'yesterday' }).catch((error) => error.code)
  t.equal(code, 'CLIENT_CALL_INVALID')
})

t.test('a page writes the same Bundle as Node', async (t) => {
  const resources = ['{"resourceType":"Patient","id":"1"}', '%PDF-é'].map((text, i) => ({
    subject: new Uint8Array(32),
    record: new Uint8Array(32).fill(i),
    version: 1,
    section: 1,
    source: { member: 1, name: 'city' },
    descriptor: { codes: [] },
    bytes: utf8Bytes(text),
  }))
  t.same(stele.chartBundle({ resources }), chartBundle({ resources }))
})

import { createContext, runInContext } from 'node:vm'
import { join } from 'node:path'
import { build } from 'esbuild'
import t from 'tap'
import { importWallet } from '../../client/wallet-file.ts'
import { toHex } from '../../primitives/bytes.ts'
import { seed } from './fake-node.ts'

const root = join(import.meta.dirname, '../..')

t.test('the client bundles for browsers with no Node built-in and with the portable cryptography', async (t) => {
  const result = await build({
    entryPoints: [join(root, 'client/index.ts')], bundle: true, write: false, metafile: true, format: 'iife', globalName: 'stele', platform: 'browser', conditions: ['browser'],
    target: 'es2022', logLevel: 'silent', minify: true,
  })
  const inputs = Object.keys(result.metafile.inputs)
  const imports = Object.values(result.metafile.inputs).flatMap(({ imports: list }) => list.map(({ path }) => path))
  t.same(imports.filter((path) => path.startsWith('node:')), [], 'no import of a Node built-in')
  t.ok(inputs.some((path) => path.endsWith('signature-browser.ts')))
  t.ok(inputs.some((path) => path.endsWith('hash-browser.ts')))
  t.notOk(inputs.some((path) => path.endsWith('-native.ts') || path.includes('sodium-native')))
  t.same(inputs.filter((path) => /^(rpc|node|state|p2p|vault|consensus|contracts|interop)\//.test(path)), [], 'only client, primitives and privacy')

  // The browser's globals and nothing else: a reference to Buffer or process would fail here.
  const page = createContext({ TextEncoder, TextDecoder, crypto, URL, AbortSignal, AbortController, fetch, setTimeout, clearTimeout, WebSocket, Uint8Array })
  runInContext(result.outputFiles[0]!.text, page)
  const file = JSON.stringify({ v: 1, chain: toHex(seed(6)), relations: [{ index: 0, member: 1, seed: toHex(seed(5)) }] })
  const key = runInContext(`stele.importWallet(${file}).keys(0).signer.sign(new Uint8Array([1, 2, 3]))`, page) as Uint8Array
  t.equal(toHex(key), toHex(importWallet(JSON.parse(file)).keys(0).signer.sign(Uint8Array.of(1, 2, 3))), 'the browser signs the same bytes as Node')
})

t.test('an app that wants one action does not carry the others', async (t) => {
  const contents = `import { createClient } from './client/create-client.ts'\nimport { getHead } from './client/actions/get-head.ts'\nimport { http } from './client/transports/http.ts'\nexport { createClient, getHead, http }`
  const result = await build({ stdin: { contents, resolveDir: root, loader: 'ts' }, bundle: true, write: false, metafile: true, format: 'esm', platform: 'browser', conditions: ['browser'], logLevel: 'silent' })
  t.notOk(Object.keys(result.metafile.inputs).some((path) => path.startsWith('client/actions/') && !path.endsWith('get-head.ts')))
})

t.test('stele/consent, stele/emergency and stele/family bundle for browsers too', async (t) => {
  const entryPoints = [join(root, 'client/directives/index.ts'), join(root, 'client/emergency/index.ts'), join(root, 'client/family/index.ts')]
  const { metafile } = await build({ entryPoints, outdir: 'out', bundle: true, write: false, metafile: true, platform: 'browser', conditions: ['browser'], logLevel: 'silent' })
  // The HPKE library's manifest replaces Node's `crypto` with an empty module in browsers.
  t.same(Object.keys(metafile.inputs).filter((path) => path !== '(disabled):crypto' && !/^(client|clinical|primitives|privacy|node_modules)\//.test(path)), [])
})

t.test('the group of a search works with a browser\'s globals', async (t) => {
  const entryPoints = [join(root, 'privacy/search/group.ts')]
  const { outputFiles } = await build({ entryPoints, bundle: true, write: false, format: 'iife', globalName: 'search', platform: 'browser', conditions: ['browser'], logLevel: 'silent' })
  const page = createContext({ TextEncoder, TextDecoder, crypto, URL, atob, console, setTimeout, clearTimeout, Uint8Array })
  runInContext(`var window = globalThis, self = globalThis;${outputFiles[0]!.text}`, page)
  const point = await runInContext('search.loadGroup().then((group) => group.base(1n))', page) as Uint8Array
  t.equal(toHex(point), 'e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76', 'the generator of RFC 9496')
})

t.test('stele/summary and its units work with a browser\'s globals', async (t) => {
  const entryPoints = [join(root, 'client/summary/index.ts')]
  const { outputFiles } = await build({ entryPoints, bundle: true, write: false, format: 'iife', globalName: 'summary', platform: 'browser', conditions: ['browser'], logLevel: 'silent' })
  const page = createContext({ TextEncoder, TextDecoder })
  runInContext(outputFiles[0]!.text, page)
  t.equal(await runInContext('summary.loadUnits().then((convert) => convert(13, "g/dL", "g/L"))', page), 130)
  t.equal(runInContext('summary.summarize([], { nowMs: 0 }).patient.text', page), 'No personal details')
})

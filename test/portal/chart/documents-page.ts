// Serves the chart's screen on loopback, with the built PDF worker and without a network.
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { build } from 'esbuild'
import { contentPolicy } from '../../../gateway/portal/pages.ts'
import { buildPortalIfChanged, PORTAL_FOLDER } from '../../../host/portal-build.ts'
import { DESKTOP, startBrowser } from '../../helpers/clients/browser.ts'
import { ENTRY } from './viewer-page.ts'

const HTML = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Chart</title>
  <link rel="stylesheet" href="/stdin.css"><script type="module" src="/stdin.js"></script>
  <div class="with-menu"><div class="header"></div><div></div><main class="main"></main></div>`

export const letter = (description, ...attachments) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  description,
  content: attachments.map((attachment) => ({ attachment })),
})
export const file = (content, contentType) => ({
  contentType,
  data: Buffer.from(content).toString('base64'),
})

/** `/bare` is the page without its content security policy. `strays` lists all unknown requests. */
export async function openDocuments(t) {
  await buildPortalIfChanged()
  const assets = readdirSync(join(PORTAL_FOLDER, 'assets')).map((name) => `/assets/${name}`)
  // A second file of this name only exports the worker's address.
  const isWorker = (path) =>
    path.includes('pdf-worker') && readFileSync(join(PORTAL_FOLDER, path)).includes('postMessage')
  const worker = { contents: assets.find(isWorker), loader: 'text' }
  const { outputFiles } = await build({
    stdin: { contents: ENTRY, loader: 'tsx', resolveDir: join(PORTAL_FOLDER, '../../portal') },
    bundle: true,
    write: false,
    outdir: '/',
    format: 'esm',
    conditions: ['stele-source'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    logLevel: 'error',
    plugins: [
      { name: 'worker', setup: ({ onLoad }) => onLoad({ filter: /pdf-worker/ }, () => worker) },
    ],
  })
  const files = new Map([
    ...['/', '/bare', '/favicon.ico'].map((path) => [path, HTML]),
    ...outputFiles.map(({ path, text }) => [path, text]),
    ...assets.map((path) => [path, readFileSync(join(PORTAL_FOLDER, path))]),
  ])
  const strays = []
  const server = createServer(({ url }, reply) => {
    if (!files.has(url)) strays.push(url)
    if (url !== '/bare') reply.setHeader('content-security-policy', contentPolicy([]))
    const type = { js: 'javascript', css: 'css' }[url.split('.').at(-1)] ?? 'html'
    reply.setHeader('content-type', `text/${type}`).end(files.get(url))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const origin = `http://127.0.0.1:${server.address().port}`
  const page = await (await startBrowser(t))(origin, DESKTOP)
  const press = (name) => page.getByRole('button', { name }).first().click()
  async function list(...resources) {
    await page.evaluate(
      (entries) => window.show([entries], {}),
      resources.map((resource) => ({ resource })),
    )
    await press(/^Documents$/)
  }
  const open = (...resources) => list(...resources).then(() => press(resources[0].description))
  return { page, origin, strays, press, list, open }
}

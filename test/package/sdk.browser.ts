// Goal: the program in the README of `stele-sdk` runs in a page that Vite builds from the tarball.
// Method: the checkout's Vite in an empty project, and Chromium, on the network of `stele up`.
import { join } from 'node:path'
import t from 'tap'
import { preview } from 'vite'
import { toHex } from '../../primitives/bytes.ts'
import { startBrowser } from '../helpers/clients/browser.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { ROOT } from '../helpers/runner/jobs.ts'
import { runIn } from './run-in.ts'
import { installSdk, PRINTED, saveFromReadme } from './sdk-project.ts'
import { userEnvironment } from './user-environment.ts'

t.setTimeout(600_000)

/** Resolves with the page's console once it shows an audit entry, and rejects on an uncaught error. */
function consoleOf(page) {
  const lines = []
  return new Promise((resolve, reject) => {
    page.on('pageerror', reject)
    page.on('console', (message) => {
      lines.push(message.text())
      if (message.text().includes(' asked in block ')) resolve(lines.join('\n'))
    })
  })
}

t.test('a page built with Vite shares and audits a record', async (t) => {
  const env = userEnvironment()
  const project = await installSdk(t, env)
  const net = await startSampleNetwork(t)
  saveFromReadme(project, 'index.html')
  saveFromReadme(project, 'first-record.mjs', {
    NODE: "location.origin + '/ledger'",
    PORTAL: 'location.origin',
    CHAIN_ID: `'${toHex(net.chain.id)}'`,
  })
  // The build comes before the configuration, because it must need none.
  await runIn(project, env, 'node', join(ROOT, 'node_modules/vite/bin/vite.js'), 'build')

  saveFromReadme(project, 'vite.config.mjs', {
    NODE: `'${net.network.nodes[0].rpc}'`,
    PORTAL: `'${net.gateway(1).portal}'`,
  })
  const server = await preview({
    root: project,
    logLevel: 'error',
    preview: { host: '127.0.0.1', port: 0 },
  })
  t.teardown(() => server.close())

  const openDevice = await startBrowser(t)
  const page = await openDevice('about:blank', undefined, {})
  const [printed] = await Promise.all([consoleOf(page), page.goto(server.resolvedUrls.local[0])])
  t.match(printed, PRINTED)
})

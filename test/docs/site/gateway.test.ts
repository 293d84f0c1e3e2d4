// The gateway serves the manual's pages on the portal's origin, and nothing that could run there.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { answerFromManual } from '../../../host/manual-files.ts'
import { MANUAL_FOLDER } from '../../../host/portal-build.ts'
import { builtFiles, listenWithGuides } from './served.ts'

const files = await builtFiles()
const PLAIN = { headers: { 'accept-encoding': 'identity' } }

t.test('no file is served as a script or with one, and no policy allows one', async (t) => {
  const site = `${await listenWithGuides(t)}/docs`
  const refused = []
  const faults = []
  for (const name of files) {
    const response = await fetch(`${site}/${name}`, PLAIN)
    const body = await response.text()
    if (response.status === 404) {
      refused.push(name)
      continue
    }
    const policy = response.headers.get('content-security-policy')
    const type = response.headers.get('content-type')
    const allowsNoScript = policy.startsWith("default-src 'none'") && !policy.includes('script-src')
    if (!allowsNoScript) faults.push(policy)
    if (!/^(?:text\/(?:html|css|plain)|image\/(?:png|svg))/.test(type)) faults.push(type)
    if (response.headers.get('x-content-type-options') !== 'nosniff') faults.push(name)
    if (/html|svg/.test(type) && body.includes('<script')) faults.push(name)
  }
  t.strictSame(faults, [])
  t.ok(refused.includes('search/pagefind.js'))
  t.strictSame(
    refused,
    files.filter((name) => /^(?:search\/|SOURCES$)/.test(name)),
  )
})

t.test("a folder's address leads to its page", async (t) => {
  const origin = await listenWithGuides(t)
  for (const [path, end, title] of [
    ['/docs', '/docs/index.html', 'Documentation'],
    ['/docs/', '/docs/index.html', 'Documentation'],
    ['/docs/patients', '/docs/patients/', 'For patients'],
    ['/docs/patients/?from=mail', '/docs/patients/?from=mail', 'For patients'],
  ]) {
    const response = await fetch(origin + path)
    t.equal(response.url, origin + end)
    t.match(await response.text(), `<title>${title}`)
  }
})

t.test('a page is compressed, and is not sent again while it is unchanged', async (t) => {
  const url = `${await listenWithGuides(t)}/docs/site.css`
  const first = await fetch(url)
  t.equal(first.headers.get('content-encoding'), 'gzip')
  t.equal(await first.text(), readFileSync(join(MANUAL_FOLDER, 'site.css'), 'utf8'))
  const again = await fetch(url, { headers: { 'if-none-match': first.headers.get('etag') } })
  t.equal(again.status, 304)
})

t.test('without a built site, its pages are not found', async (t) => {
  const origin = await listenWithGuides(t, join(t.testdir(), 'missing'))
  t.equal((await fetch(`${origin}/docs/patients/join.html`)).status, 404)
})

t.test('no path leads out of the site, or into its search', async (t) => {
  const outer = t.testdir()
  const folder = join(outer, 'site')
  mkdirSync(join(folder, 'search'), { recursive: true })
  writeFileSync(join(outer, 'page.html'), 'outside')
  writeFileSync(join(folder, 'search/page.html'), 'search')
  writeFileSync(join(folder, 'page.html'), 'inside')
  const parts = ['..', '.', '', '%2e%2e', '..\\', '\0', 'site', 'search', 'page.html', outer]
  const paths = fc
    .array(fc.constantFrom(...parts, 'x'.repeat(300)), { maxLength: 3 })
    .map((folders) => [...folders, 'page.html'].join('/'))
  const served = new Set()
  for (const path of await fc.sample(paths, { seed: 1, numRuns: 1_000 })) {
    const answer = await answerFromManual({ folder, hasSearch: false }, path, {})
    if (answer !== undefined) served.add(`${path}: ${answer.body}`)
  }
  t.strictSame([...served], ['page.html: inside'])
})

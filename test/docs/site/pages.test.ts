// The built site has every page, and none of its links is broken.
import { globSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import t from 'tap'
import { PACKAGE_ROOT } from '../../../host/package-root.ts'
import { MANUAL_FOLDER } from '../../../host/portal-build.ts'
import { builtFiles } from './served.ts'

const files = new Set(await builtFiles())
const pages = new Map(
  [...files]
    .filter((name) => name.endsWith('.html'))
    .map((name) => [name, readFileSync(join(MANUAL_FOLDER, name), 'utf8')]),
)
const captures = (text, pattern) => [...text.matchAll(pattern)].map(([, found]) => found)
const anchors = new Map([...pages].map(([name, html]) => [name, captures(html, / id="([^"]*)"/g)]))
const findings = (find) =>
  [...pages].flatMap(([name, html]) => find(html, name).map((found) => `${name}: ${found}`))
const sidebarOf = (name) =>
  captures(/<nav id="site-menu".*?<\/nav>/s.exec(pages.get(name))[0], /href="([^"]*)"/g)

function resolves(page, link) {
  const [file, anchor] = link.split('#')
  const target = file === '' ? page : posix.join(posix.dirname(page), file)
  if (link.startsWith('/') || !files.has(target)) return false
  return anchor === undefined || anchors.get(target).includes(decodeURIComponent(anchor))
}

t.test('each page of docs/ has its address, and the pages that they link to follow', async (t) => {
  const wanted = globSync('**/*.md', { cwd: join(PACKAGE_ROOT, 'docs') }).map((name) =>
    name.replace('README.md', 'index.md').replace(/\.md$/, '.html'),
  )
  wanted.push('repository/CHANGELOG.html', 'repository/contracts/consent/index.html')
  t.strictSame(
    wanted.filter((name) => !pages.has(name)),
    [],
  )
  t.ok(files.has('examples/patients.yaml.txt'))
})

t.test('every link, anchor, image and style is relative, and resolves', async (t) => {
  const broken = findings((html, page) =>
    captures(html.replaceAll(/<a href="https?:/g, ''), / (?:href|src)="([^"]*)"/g).filter(
      (link) => !resolves(page, link),
    ),
  )
  t.strictSame(broken, [])
})

t.test('no anchor occurs twice on a page', async (t) => {
  const repeated = (_html, page) => anchors.get(page).filter((id, i, all) => all.indexOf(id) < i)
  t.strictSame(findings(repeated), [])
})

t.test('no style loads anything, and none is inline, which the policy would block', async (t) => {
  for (const name of [...files].filter((each) => each.endsWith('.css')))
    t.notMatch(readFileSync(join(MANUAL_FOLDER, name), 'utf8'), /url\(|@import/, name)
  t.strictSame(
    findings((html) => captures(html, /(<style|<[^>]* style=)/g)),
    [],
  )
})

t.test('every page links to the glossary', async (t) => {
  const without = [...pages].filter(([, html]) => !html.includes('/glossary.html">Glossary'))
  t.strictSame(
    without.map(([name]) => name),
    [],
  )
})

t.test("a sidebar lists its audience's pages in the order of their README", async (t) => {
  const readme = readFileSync(join(PACKAGE_ROOT, 'docs/operators/README.md'), 'utf8')
  const listed = [...new Set(captures(readme, /\]\(([\w-]+)\.md/g))].map((name) => `${name}.html`)
  const links = sidebarOf('operators/backup.html')
  t.strictSame(
    links.filter((link) => !link.includes('/')),
    ['index.html', ...listed],
  )
  t.ok(links.includes('../patients/index.html'), 'it leads to the other audiences')
  t.notOk(links.includes('../patients/join.html'), 'but not to their pages')
  t.ok(sidebarOf('reference/spec/index.html').includes('bytes.html'), 'a subfolder opens')
})

t.test('a link to source code becomes text that names the file', async (t) => {
  const html = pages.get('reference/interfaces/sdk-exports.html')
  t.match(html, `<span title="client/wallet.ts in Stele's repository">`)
})

t.test('braces in a page stay text', async (t) => {
  t.match(pages.get('contributors/adr/0218-the-manual-is-a-site.html'), '<code>{{ }}</code>')
})

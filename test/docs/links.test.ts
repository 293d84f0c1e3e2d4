// A reader can reach every page, and nothing that names a page, a heading or a source file is stale.
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { posix } from 'node:path'
import t from 'tap'
import { ROOMS, ROOT } from '../../docs/generate/sources.ts'
import { filesToSave } from './guides/pages.ts'

const FOLDERS = [...ROOMS, '.ci', 'docs', 'ops', 'scripts', 'test']
/** Build output, and the fixtures that a release wrote, which keep the paths of their time. */
const SKIPPED = /(^|\/)(node_modules|target)$|^test\/compat\/[0-9a-f]{7,}$/
const FENCED = /^ *```.*?^ *```/gms

const read = (path: string) => readFileSync(new URL(path, ROOT), 'utf8')
const exists = (path: string) => existsSync(new URL(path, ROOT))
const entries = (folder: string) =>
  readdirSync(new URL(`${folder}/`, ROOT), { withFileTypes: true })
const captures = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map((m) => m[1]!)
const prose = (page: string) => read(page).replaceAll(FENCED, '')

function filesBelow(folder: string): string[] {
  return entries(folder).flatMap((entry) => {
    const path = `${folder}/${entry.name}`
    if (SKIPPED.test(path)) return []
    return entry.isDirectory() ? filesBelow(path) : [path]
  })
}

const topFiles = entries('.').filter((entry) => entry.isFile() && !entry.name.endsWith('.log'))
const files = [...topFiles.map(({ name }) => name), ...FOLDERS.flatMap(filesBelow)]
const pages = files.filter((path) => path.endsWith('.md'))

/** The anchors that GitHub gives a page. It numbers a heading that repeats. */
function anchorsOf(page: string): Set<string> {
  const text = prose(page)
  const anchors = new Set<string>()
  for (const heading of captures(text, /^#+ (.+)$/gm)) {
    const words = heading.toLowerCase().replaceAll(/\]\([^)]*\)|[^\p{L}\p{N} _-]/gu, '')
    const slug = words.trim().replaceAll(' ', '-')
    let anchor = slug
    for (let n = 1; anchors.has(anchor); n++) anchor = `${slug}-${n}`
    anchors.add(anchor)
  }
  return new Set([...anchors, ...captures(text, /<a id="([^"]+)">/g)])
}
const anchors = new Map(pages.map((page) => [page, anchorsOf(page)]))

/** Whether a path from the root exists, and has the anchor if one follows it. */
function resolves(target: string): boolean {
  const [path = '', anchor] = target.split('#')
  return anchor === undefined ? exists(path) : anchors.get(path)?.has(anchor) === true
}

/** A page's relative links and images, as paths from the root. */
function linksOf(page: string): string[] {
  return captures(prose(page), /(?:\]\(|<img src=")([^)"\s]+)/g)
    .filter((link) => !/^[a-z]+:/.test(link))
    .map((link) => (link.startsWith('#') ? page + link : posix.join(posix.dirname(page), link)))
}

/** Lists what `find` reports for each file, with the file's name. */
const findings = (paths: string[], find: (path: string) => string[]) =>
  paths.flatMap((path) => [...new Set(find(path))].map((found) => `${path}: ${found}`))

t.test('docs/ has at most 8 pages outside its folders', async (t) => {
  const loose = pages.filter((page) => posix.dirname(page) === 'docs')
  t.ok(loose.length <= 8, loose.join(' '))
})

t.test("each folder's README links its pages, and the README of each subfolder", async (t) => {
  const unlisted = pages.filter((page) => {
    if (!page.startsWith('docs/') || page === 'docs/README.md') return false
    const index = posix.join(page, page.endsWith('/README.md') ? '../..' : '..', 'README.md')
    return !exists(index) || !linksOf(index).some((link) => link.split('#')[0] === page)
  })
  t.strictSame(unlisted, [])
})

t.test('every Markdown link and anchor resolves', async (t) => {
  const broken = findings(pages, (page) => linksOf(page).filter((link) => !resolves(link)))
  t.strictSame(broken, [])
})

t.test('every docs/ path in a message, comment, script or page resolves', async (t) => {
  // The lookbehind skips URLs and other projects' folders, but not a path that starts with "../".
  const path = /(?<![\w/-])(?:\.\.?\/)*(docs\/[\w./-]*[\w/](?:#[\w-]+)?)/g
  const broken = findings(files, (file) =>
    captures(read(file), path).filter((target) => !resolves(target)),
  )
  t.strictSame(broken, [])
})

t.test('every source path that a page sets as code exists', async (t) => {
  const folders = FOLDERS.join('|').replaceAll('.', '\\.')
  const fromRoot = new RegExp(
    `(?<![\\w./<>*$-])((?:${folders})/[\\w./-]*[\\w/])(?![\\w./-]*[<*{])`,
    'g',
  )
  const broken = findings(pages, (page) => {
    const inline = captures(prose(page), /`([^`]+)`/g)
    const code = [...inline, ...(read(page).match(FENCED) ?? [])].join('\n')
    const missing = captures(code, fromRoot).filter(
      (path) => !exists(path) && !exists(posix.join(page, '..', path)),
    )
    // A page may name a TypeScript file by the end of its path.
    const names = inline.filter((span) => /^\w[\w./-]*\.tsx?$/.test(span))
    const unknown = names.filter((name) => !files.some((file) => `/${file}`.endsWith(`/${name}`)))
    const created = filesToSave(read(page))
    return [...missing, ...unknown].filter((path) => !created.has(path))
  })
  t.strictSame(broken, [])
})

t.test("no page has a path of a developer's machine, or a note of unfinished work", async (t) => {
  const pattern = /(\/(?:home|root|Users)\/|\bTODO\b|\bFIXME\b)/g
  t.strictSame(
    findings(pages, (page) => captures(prose(page), pattern)),
    [],
  )
})

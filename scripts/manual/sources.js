// Finds the files that make up the manual's site, and gives each its address there.
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'

export const ROOT = join(import.meta.dirname, '../..')

/** The files besides the manual's own that the site holds, and their addresses. */
export const ASSETS = {
  'portal/ui/theme.css': 'theme.css',
  'portal/public/icon.svg': 'icon.svg',
  'scripts/manual/site.css': 'site.css',
  'scripts/manual/search.js': 'search/search.js',
  'scripts/manual/ranking.js': 'search/ranking.js',
}

const LINK = /(?:\]\(|<img src=")([^)"\s#]+)/g
const IMAGE = /\.(?:png|svg)$/
/** Samples and settings, which the site shows as plain text. It leaves source code out. */
const SAMPLE = /(?:\.(?:cedar|cedarschema|conf|csv|json|yaml)|^LICENSE|^NOTICE)$/

/** @type {(path: string) => string} */
export const readText = (path) => readFileSync(join(ROOT, path), 'utf8')

/**
 * Returns the path from the root that a link of `page` names, or undefined for another site's.
 * @type {(page: string, link: string) => string | undefined}
 */
export function resolveLink(page, link) {
  return /^(?:[a-z]+:|\/)/.test(link) ? undefined : posix.join(posix.dirname(page), link)
}

/**
 * Lists the files that a page links to, in the order of its links.
 * @type {(page: string) => string[]}
 */
export function linkedFiles(page) {
  const links = [...readText(page).matchAll(LINK)].map(([, link]) => resolveLink(page, link))
  return links.filter((path) => path !== undefined)
}

/**
 * Returns the address of a file within the site, or undefined if the site holds no file of its kind.
 * @type {(path: string) => string | undefined}
 */
function addressOf(path) {
  if (path.startsWith('..')) return undefined
  const place = path.startsWith('docs/') ? path.slice('docs/'.length) : `repository/${path}`
  if (path.endsWith('.md')) return place.replace(/\bREADME\.md$/, 'index.md').replace(/md$/, 'html')
  if (IMAGE.test(path)) return place
  return SAMPLE.test(path) ? `${place}.txt` : undefined
}

/**
 * Maps each file of the site to its address: the pages and images of docs/, and what they link to.
 * A container's build has only a part of the repository, so a linked file may be absent.
 * @type {() => Map<string, string>}
 */
export function findSources() {
  const inDocs = readdirSync(join(ROOT, 'docs'), { recursive: true }).map((name) => `docs/${name}`)
  const waiting = new Set(inDocs.filter((path) => path.endsWith('.md') || IMAGE.test(path)).sort())
  const sources = new Map()
  // The loop also visits the paths that it adds.
  for (const path of waiting) {
    const address = addressOf(path)
    if (address === undefined) continue
    if (!statSync(join(ROOT, path), { throwIfNoEntry: false })?.isFile()) continue
    sources.set(path, address)
    if (path.endsWith('.md')) for (const linked of linkedFiles(path)) waiting.add(linked)
  }
  return sources
}

/**
 * Returns the relative link between two addresses of the site.
 * @type {(from: string, to: string) => string}
 */
export const linkBetween = (from, to) => posix.relative(posix.dirname(`/${from}`), `/${to}`)

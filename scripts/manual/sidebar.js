// Builds the sidebars. A folder's README gives the order of its pages, so there is no second list.
import { posix } from 'node:path'
import { linkBetween, linkedFiles, readText } from './sources.js'

const HOME = 'docs/README.md'
/** A folder with more pages, such as that of the decision records, is browsed from its README. */
const LISTED_PAGES_MAX = 60

/** @typedef {{ path: string, title: string, children: Entry[] }} Entry */
/** @typedef {{ title: string, link: string, isCurrent: boolean, children: Item[] }} Item */

/**
 * Returns a page's first heading as plain text.
 * @type {(page: string) => string}
 */
export const readTitle = (page) => /^# (.+)$/m.exec(readText(page))?.[1].replaceAll('`', '') ?? page

/** @type {(path: string) => boolean} */
const isIndex = (path) => path.endsWith('/README.md')

/**
 * Returns the README that lists a page.
 * @type {(page: string) => string}
 */
const indexOf = (page) => posix.join(page, isIndex(page) ? '../..' : '..', 'README.md')

/**
 * Reads the tree of the pages below `path`.
 * @type {(sources: Map<string, string>, path?: string) => Entry}
 */
export function readContents(sources, path = HOME) {
  const linked = isIndex(path) ? [...new Set(linkedFiles(path))] : []
  const pages = linked.filter((page) => page.endsWith('.md') && sources.has(page))
  // The home page also lists the changelog, which lies outside docs/.
  const own = pages.filter(
    (page) => indexOf(page) === path || (path === HOME && !page.startsWith('docs/')),
  )
  const children = own.length > LISTED_PAGES_MAX ? [] : own
  return {
    path,
    title: readTitle(path),
    children: children.map((page) => readContents(sources, page)),
  }
}

/**
 * Returns a page's sidebar: the `audience` whose folder holds it, if any, and the `others`.
 * @type {(sources: Map<string, string>, contents: Entry, page: string) => { audience?: Item, others: Item[] }}
 */
export function sidebarFor(sources, contents, page) {
  const holdsPage = ({ path }) =>
    path.startsWith('docs/') && isIndex(path) && page.startsWith(`${posix.dirname(path)}/`)
  const toItem = (entry) => ({
    title: entry.title,
    link: linkBetween(sources.get(page), sources.get(entry.path)),
    isCurrent: entry.path === page,
    children: holdsPage(entry) ? entry.children.map(toItem) : [],
  })
  return {
    audience: contents.children.filter(holdsPage).map(toItem)[0],
    others: contents.children.filter((entry) => !holdsPage(entry)).map(toItem),
  }
}

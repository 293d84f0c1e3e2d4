// Asks Pagefind's index, and ranks its answers. This runs in the reader's browser.
import * as pagefind from './pagefind.js'

/** Multiplies a page's score, so that a guide comes before the details behind it. */
const WEIGHTS = { guide: 1, reference: 0.5, project: 0.3, decision: 0.5 }
/** Pagefind finds only pages with every word, so the words that frame a question are dropped. */
const STOP_WORDS = new Set(
  `a an and are be can do does for from how i in is it me my of on or should the to what when where
  why with you your`.split(/\s+/),
)
/** A name in a program, such as an error code or a method: words joined by underscores. */
const IDENTIFIER = /^[a-z\d]+(?:_[a-z\d]+)+$/i
/** So many of the pages that mention an identifier are loaded to find the one that defines it. */
const MENTIONS_MAX = 40
const CHECKED_PAGES = 5

/** @typedef {{ url: string, title: string, part: string, section?: string, excerpt: string }} Hit */

/** @type {(query: string) => string} */
function keywords(query) {
  // The index has the parts of a name such as `Patient/$everything`, without its symbols.
  const words = query.split(/[\s/\p{S}]+/u).filter((word) => word !== '')
  const kept = words.filter((word) => !STOP_WORDS.has(word.toLowerCase()))
  return (kept.length > 0 ? kept : words).join(' ')
}

/** Returns Pagefind's results, best first. A result loads its page's text with `data()`. */
async function rankPages(query, withDecisions) {
  const kinds = Object.keys(WEIGHTS).filter((kind) => withDecisions || kind !== 'decision')
  const found = await Promise.all(
    kinds.map(async (kind) => {
      const { results } = await pagefind.search(keywords(query), { filters: { kind } })
      return results.map(({ score, data }) => ({ score: score * WEIGHTS[kind], data }))
    }),
  )
  return found.flat().sort((a, b) => b.score - a.score)
}

/**
 * Tells whether the best results hold the query's words, apart from their endings. For a word that
 * no page has, Pagefind takes ever shorter parts of it, and so finds "Z" for "zebra".
 */
async function holdWords(results, query) {
  const pages = await Promise.all(results.slice(0, CHECKED_PAGES).map((result) => result.data()))
  const texts = pages.map(({ meta, content }) => `${meta.part} ${content}`)
  // "deidentify" finds "de-identify".
  const text = texts.join(' ').toLowerCase().replaceAll('-', '')
  const words =
    keywords(query)
      .toLowerCase()
      .match(/[a-z\d]+/g) ?? []
  return words.every((word) => text.includes(word.slice(0, Math.max(3, word.length - 4))))
}

/** Describes a page by its section that matches best. */
function describePage({ url, meta, excerpt, sub_results: sections }) {
  const score = (section) => section.weighted_locations.reduce((sum, at) => sum + at.weight, 0)
  const [best] = sections.toSorted((a, b) => score(b) - score(a))
  const isWholePage = best?.anchor === undefined || best.anchor.element === 'h1'
  if (isWholePage) return { url, title: meta.title, part: meta.part, excerpt }
  return {
    url: best.url,
    title: meta.title,
    part: meta.part,
    section: best.title,
    excerpt: best.excerpt,
  }
}

/** Describes the place that has the anchor `id`, with the words that follow it. */
function describeDefinition({ url, meta, anchors, content }, id) {
  const { location } = anchors.find((anchor) => anchor.id === id)
  const words = content.split(/\s+/).slice(location, location + 30)
  const excerpt = words.join(' ').replaceAll('<', '&lt;')
  return { url: `${url}#${id}`, title: meta.title, part: meta.part, excerpt }
}

/**
 * Returns a function for each page that matches, best first, which loads its hit. The page that
 * defines an identifier comes before those that only mention it.
 * @type {(query: string, withDecisions: boolean) => Promise<(() => Promise<Hit>)[]>}
 */
export async function search(query, withDecisions) {
  const results = await rankPages(query, withDecisions)
  if (!(await holdWords(results, query))) return []
  const hits = results.map((result) => async () => describePage(await result.data()))
  if (!IDENTIFIER.test(query)) return hits
  const id = query.toLowerCase()
  const pages = await Promise.all(results.slice(0, MENTIONS_MAX).map((result) => result.data()))
  const index = pages.findIndex(({ anchors }) => anchors.some((anchor) => anchor.id === id))
  if (index < 0) return hits
  return [async () => describeDefinition(pages[index], id), ...hits.toSpliced(index, 1)]
}

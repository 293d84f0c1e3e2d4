// Teaches markdown-it to turn a page that was written for GitHub into a page of the site.
import GithubSlugger from 'github-slugger'
import { linkBetween, resolveLink } from './sources.js'

/** @type {(inline: object) => string} */
const plainText = ({ children }) =>
  children
    .filter(({ type }) => type === 'text' || type === 'code_inline')
    .map(({ content }) => content)
    .join('')

/** Gives the headings GitHub's anchors, and lists those of the second level in `env.outline`. */
function addAnchors({ tokens, env }) {
  const slugger = new GithubSlugger()
  for (const [index, token] of tokens.entries()) {
    if (token.type !== 'heading_open') continue
    const text = plainText(tokens[index + 1])
    const id = slugger.slug(text)
    token.attrSet('id', id)
    if (token.tag === 'h2') env.outline.push({ id, text })
  }
}

/** Returns a link's form on the site, or undefined if the site does not hold its target. */
function siteLink(sources, page, link) {
  const [, file, anchor] = /^([^#]*)(.*)$/.exec(link)
  const target = file === '' ? undefined : resolveLink(page, file)
  if (target === undefined) return link
  if (!sources.has(target)) return undefined
  return linkBetween(sources.get(page), sources.get(target)) + anchor
}

/** Points links and images at the site. A link to source code becomes text that names the file. */
function rewriteLinks(sources, { tokens, env: { source } }) {
  const imageLink = (link) => siteLink(sources, source, link) ?? link
  const all = tokens.flatMap((token) => token.children ?? token)
  for (const [index, token] of all.entries()) {
    if (token.type === 'image') token.attrSet('src', imageLink(token.attrGet('src')))
    if (token.type.startsWith('html_'))
      token.content = token.content.replaceAll(/(?<=<img src=")[^"]+/g, imageLink)
    if (token.type !== 'link_open') continue
    const written = token.attrGet('href')
    const link = siteLink(sources, source, written)
    if (link !== undefined) {
      token.attrSet('href', link)
      continue
    }
    const end = all.slice(index).find(({ type }) => type === 'link_close')
    token.tag = 'span'
    end.tag = 'span'
    token.attrs = [['title', `${resolveLink(source, written)} in Stele's repository`]]
  }
}

/** Aligns cells by a class, since the site's policy allows no inline style. */
function adaptCells({ tokens }) {
  for (const [index, token] of tokens.entries()) {
    if (token.type !== 'th_open' && token.type !== 'td_open') continue
    const style = token.attrGet('style')
    if (style !== null) token.attrs = [['class', style.replace('text-align:', '')]]
    // A screen reader would announce an empty corner as the name of its column.
    if (tokens[index + 1].content !== '') continue
    token.tag = 'td'
    tokens[index + 2].tag = 'td'
  }
}

/**
 * A plugin for markdown-it. Each page is rendered with its `source` path and an empty `outline`.
 * @type {(markdown: object, sources: Map<string, string>) => void}
 */
export function sitePages(markdown, sources) {
  // Eleventy switches indented code off.
  markdown.enable('code')
  markdown.core.ruler.push('anchors', addAnchors)
  markdown.core.ruler.push('links', (state) => rewriteLinks(sources, state))
  markdown.core.ruler.push('cells', adaptCells)
  // Wide tables and code scroll, so the keyboard must be able to reach them.
  const { rules } = markdown.renderer
  rules.table_open = () => '<div class="table" tabindex="0"><table>\n'
  rules.table_close = () => '</table></div>\n'
  for (const name of ['fence', 'code_block']) {
    const render = rules[name]
    rules[name] = (...args) => render(...args).replace('<pre', '<pre tabindex="0"')
  }
}

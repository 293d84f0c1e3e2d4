/** Reads HTML or XML into a tree, without a DOM. It accepts any text, and follows no DTD or URL. */
import { decodeEntities } from './characters.ts'

export type Part = string | Tag
export interface Tag {
  /** In lower case and without a prefix, like the names of its attributes. */
  readonly name: string
  readonly attributes: Readonly<Record<string, string>>
  readonly parts: Part[]
}

const DEPTH_MAX = 400
const TOKEN =
  /<!--[^]*?(?:-->|$)|<!\[CDATA\[([^]*?)(?:\]\]>|$)|<[!?][^<>]*>|<(\/?)(?:\w+:)?([a-z][\w-]*)(?=[\s/>])((?:[^<>=]|=\s*"[^"]*"|=\s*'[^']*'|=(?!\s*["'])){0,9999})>|([^][^<]*)/gi
const ATTRIBUTE = /([\w-]+)(?:\s*=\s*(?:"([^"]*)"|'([^']*)'|(\S*)))?/g
const EMPTY = /^(?:br|hr|img|input|meta|link|base|col|area|embed|wbr)$/
/** HTML may omit end tags: a start tag, the element that it ends, and where the search stops. */
const IMPLIED = [
  [/^(?:p|div|h\d|[uod]l|table|pre)$/, /^p$/, /^t[dh]$/],
  [/^(?:li|d[dt])$/, /^(?:li|d[dt])$/, /^[uod]l$/],
  [/^t[dh]$/, /^t[dh]$/, /^table$/],
  [/^(?:tr|tbody|tfoot)$/, /^tr$/, /^table$/],
  [/^option$/, /^option$/, /^select$/],
] as const

export const tag = (name: string, parts: Part[] = [], attributes = {}): Tag => ({
  name,
  attributes,
  parts,
})

export const wordsIn = (part: Part): string =>
  typeof part === 'string' ? part : part.parts.map(wordsIn).join('')

export const tagsIn = ({ parts }: Tag): Tag[] => parts.filter((part) => typeof part !== 'string')

export const allNamed = (from: Tag, name: string): Tag[] =>
  tagsIn(from).flatMap((each) => (each.name === name ? [each] : allNamed(each, name)))

/** Undefined if it is nested too deeply. */
export function parseMarkup(source: string): Tag | undefined {
  const open = [tag('')]
  const tokens = new RegExp(TOKEN)
  for (let token; (token = tokens.exec(source));) {
    const [, literal, isEnd, written, rest = '', words] = token
    const name = written?.toLowerCase()
    if (name === undefined) {
      open.at(-1)!.parts.push(literal ?? decodeEntities(words ?? ''))
      continue
    }
    const [, ended, scope] = IMPLIED.find(([start]) => start.test(name)) ?? []
    const ends = (each: Tag): boolean => (isEnd ? each.name === name : !!ended?.test(each.name))
    const at = open.findLastIndex((each) => ends(each) || scope?.test(each.name))
    const closed = at > 0 && ends(open[at]!) ? open.splice(at) : []
    // As in a browser, a strike that is left open goes on, but not beyond its table cell.
    const strike = closed.slice(1).find((each) => /^(?:s|strike)$/.test(each.name))
    const start = (next: Tag): unknown => open.at(-1)!.parts.push(next) && open.push(next)
    if (!isEnd) {
      const pairs = [...rest.matchAll(ATTRIBUTE)].map(([, key, ...values]) => [
        key!.toLowerCase(),
        decodeEntities(values.join('')),
      ])
      start(tag(name, [], Object.fromEntries(pairs)))
      if (EMPTY.test(name) || rest.endsWith('/')) open.pop()
      else if (name === 'script' || name === 'style') {
        const raw = source.slice(tokens.lastIndex).split(new RegExp(`</${name}`, 'i'), 1)[0]!
        open.at(-1)!.parts.push(raw)
        tokens.lastIndex += raw.length
      }
    }
    if (strike && !/^t(?:[dhr]|able|body)$/.test(name)) start(tag(strike.name))
    if (open.length > DEPTH_MAX) return undefined
  }
  return open[0]
}

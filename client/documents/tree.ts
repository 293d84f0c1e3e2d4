/** Reads HTML or XML into a tree, without a DOM. It accepts any text, and follows no DTD or URL. */
import { decodeEntities } from './characters.ts'

export type Part = string | Tag
export interface Tag {
  /** In lower case and without a prefix, like the names of its attributes. */
  readonly name: string
  readonly attributes: Readonly<Record<string, string>>
  readonly parts: Part[]
  /** On a root whose source goes on, and on the paragraph of a note that says so. */
  readonly isCut?: boolean | undefined
}

/** What is read of a note that may be cut. A part takes some hundred bytes of memory. */
export const PARTS_MAX = 150_000
export const CHARACTERS_MAX = 1_000_000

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

/** A style sheet after the cut may strike out text before it. */
function cutBefore(rest: string, { parts }: Tag): Tag {
  let sheets = ''
  for (const [, sheet] of rest.matchAll(/<style\b[^<>]*>([^]*?)(?:<\/style|$)/gi)) sheets += sheet
  return { ...tag('', [...parts, tag('style', [sheets])]), isCut: true }
}

/** Undefined if it is nested too deeply. */
export function parseMarkup(source: string, mayCut = false): Tag | undefined {
  const open = [tag('')]
  const tokens = new RegExp(TOKEN)
  let count = 0
  // Most of a CDA document is coded entries, which are never shown.
  const isKept = (): boolean =>
    open[1]?.name !== 'clinicaldocument' ||
    !open.some(({ name }, at) => name === 'entry' && open[at - 1]!.name === 'section')
  function add(part: Part): void {
    if (!isKept()) return
    open.at(-1)!.parts.push(part)
    count += typeof part === 'string' ? 1 : 1 + Object.keys(part.attributes).length / 4
  }
  function start(next: Tag): void {
    add(next)
    open.push(next)
  }
  for (let token; (token = tokens.exec(source));) {
    if (mayCut && count > PARTS_MAX) return cutBefore(source.slice(token.index), open[0]!)
    const [, literal, isEnd, written, rest = '', words] = token
    const name = written?.toLowerCase()
    if (name === undefined) {
      add(literal ?? decodeEntities(words ?? ''))
      continue
    }
    const [, ended, scope] = IMPLIED.find(([start]) => start.test(name)) ?? []
    const ends = (each: Tag): boolean => (isEnd ? each.name === name : !!ended?.test(each.name))
    const at = open.findLastIndex((each) => ends(each) || scope?.test(each.name))
    const closed = at > 0 && ends(open[at]!) ? open.splice(at) : []
    // As in a browser, a strike that is left open goes on, but not beyond its table cell.
    const strike = closed.slice(1).find((each) => /^(?:s|strike)$/.test(each.name))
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

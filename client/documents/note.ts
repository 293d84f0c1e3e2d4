/** Reduces HTML or a C-CDA narrative to a few elements that carry its meaning, and those to text. */
import { lookUp } from '../../clinical/json.ts'
import { fromSymbolFont } from './characters.ts'
import { stylesOf } from './styles.ts'
import { CHARACTERS_MAX, PARTS_MAX, tag, wordsIn, type Part, type Tag } from './tree.ts'
import { documentWords, type DocumentWords } from './words.ts'

const BLOCKS = 'div p br hr h3 ul ol li table caption tr pre blockquote'.split(' ')
export const NOTE_TAGS = [...BLOCKS, ...'td th b i u sub sup del img'.split(' ')]
export const NOTE_ATTRIBUTES = ['colspan', 'rowspan', 'start']
const RENAMED = { paragraph: 'p', item: 'li', strong: 'b', em: 'i', ins: 'u', textarea: 'pre' }
const OTHER_BLOCKS =
  /^(?:section|article|header|foot(?:er|note)|address|center|d[ldt]|text|legend|summary|figcaption)$/
const UNSEEN = /^(?:script|style|title|template|xml|metadata)$/
/** A class counts too, because its style sheet seldom travels with a note. */
const STRUCK =
  /(?:^|\s)(?:x|mso|text-(?:decoration-)?)?(?:(?:strike|struck)[-_]?(?:through|thru|out)?|line-?through|del(?:eted?)?)(?:\s|$)/i

type Look = Partial<
  Record<'isStruck' | 'isHidden' | 'isSymbol' | 'keepsSpace', boolean | undefined>
>

function lookOf({ name, attributes }: Tag, style: string, outer: Look): Look {
  const last = (property: string): string | undefined =>
    style.split(';').findLast(
      (each) =>
        each
          .split(':', 1)[0]!
          .trim()
          .replace(/-line$/, '') === property,
    )
  const { class: classes, stylecode, revised, face } = attributes
  const font = last('font-family') ?? face
  const line = last('text-decoration') ?? attributes['text-decoration']
  const isStruck =
    line?.includes('line-through') ?? STRUCK.test([classes, stylecode, revised].join(' '))
  return {
    isStruck: outer.isStruck || isStruck || /^(?:s|strike|del)$/.test(name),
    isHidden: outer.isHidden || 'hidden' in attributes || last('display')?.includes('none'),
    isSymbol: font === undefined ? outer.isSymbol : /(?:^|:)[\s"']*symbol/i.test(font),
    keepsSpace:
      outer.keepsSpace ||
      /^(?:pre|textarea)$/.test(name) ||
      /pre/i.test(last('white-space') ?? stylecode ?? ''),
  }
}

function nameOf({ name, attributes }: Tag, parent: Tag | undefined, style: string): string {
  if (name === 'list') return attributes['listtype'] === 'ordered' ? 'ol' : 'ul'
  if (name === 'content' && /bold/i.test(attributes['stylecode'] ?? '')) return 'b'
  if (name === 'span' && /vertical-align\s*:\s*super/.test(style)) return 'sup'
  if (OTHER_BLOCKS.test(name) || (name === 'caption' && parent?.name !== 'table')) return 'div'
  if (name === 'li' && !/^[uo]l$/.test(parent?.name ?? '')) return 'div'
  return /^h\d$/.test(name) ? 'h3' : (lookUp(RENAMED, name) ?? name)
}

/** Ends before a word, so that "100" does not become "10". */
const startOf = (text: string, length: number): string =>
  text.slice(0, length + 1).replace(/\s\S{0,99}$/, '')

const cutMark = ({ cut = '' }: DocumentWords): Tag => ({ ...tag('p', [cut]), isCut: true })

export const isNoteCut = (note: readonly Part[]): boolean =>
  note.some((part) => typeof part !== 'string' && part.isCut)

export const plainNote = (text: string, words: DocumentWords): Part[] =>
  'cut' in words && text.length > CHARACTERS_MAX
    ? [tag('pre', [startOf(text, CHARACTERS_MAX)]), cutMark(words)]
    : [tag('pre', [text])]

/** `del` holds only text, so that a struck row or list is marked in each of its parts. */
export function simplify(root: Tag, words: DocumentWords): Part[] {
  const styleOf = stylesOf(root)
  let charactersLeft = 'cut' in words ? CHARACTERS_MAX : Infinity
  let breaksLeft = 'cut' in words ? PARTS_MAX / 2 : 2 ** 31
  const isFull = (): boolean => charactersLeft < 0 || breaksLeft < 0
  function visit(part: Part, above: readonly Tag[], outer: Look): Part[] {
    if (isFull()) return []
    if (typeof part === 'string') {
      let shown = outer.keepsSpace ? part : part.replace(/[ \t\r\n]+/g, ' ')
      const { length } = shown
      if (length > charactersLeft) shown = startOf(shown, charactersLeft)
      charactersLeft -= length
      if (!shown.trim()) return [shown]
      if (outer.isSymbol) shown = fromSymbolFont(shown)
      if (outer.isHidden) shown = words.hidden(shown)
      const lines = shown
        .split(/\r\n?|\n/, breaksLeft + 2)
        .map((line) => (outer.isStruck ? tag('del', [line]) : line))
      breaksLeft -= lines.length - 1
      return lines.flatMap((line) => [tag('br'), line]).slice(1)
    }
    const { type, value = '', src = '', alt = '' } = part.attributes
    if (UNSEEN.test(part.name) || type === 'hidden') return []
    const path = [...above, part]
    const style = styleOf(path)
    const name = nameOf(part, above.at(-1), style)
    const look = lookOf(part, style, outer)
    const inner = (parts: Part[]): Part[] => parts.flatMap((each) => visit(each, path, look))
    const box = (key: string): string => (key in part.attributes ? ' ☑ ' : ' ☐ ')
    if (name === 'input')
      return inner([/checkbox|radio/i.test(type ?? '') ? box('checked') : value])
    if (name === 'option') return inner([box('selected'), ...part.parts])
    if (/^(?:img|rendermultimedia|object|embed|iframe)$/.test(name)) {
      const label = `${words.picture} ${alt}`.trim()
      const isInline = name === 'img' && /^data:image\//i.test(src) && !look.isStruck
      return isInline ? [tag('img', [label], { src })] : inner([label, ...part.parts])
    }
    const parts = inner(part.parts)
    if (name === 'del' || !NOTE_TAGS.includes(name)) return parts
    const numbers = Object.entries(part.attributes).filter(
      ([key, number]) => NOTE_ATTRIBUTES.includes(key) && /^\d{1,3}$/.test(number),
    )
    const isBlank = /^(?:th|h3)$/.test(name) && !wordsIn(part).trim()
    const made = tag(
      isBlank ? (name === 'th' ? 'td' : 'div') : name,
      parts,
      Object.fromEntries(numbers),
    )
    if (name !== 'ul' && name !== 'ol') return [made]
    // A list may hold only items: its caption goes before it, and the rest into the item above.
    const before: Part[] = []
    const items: Tag[] = []
    for (const each of parts)
      if (typeof each !== 'string' && each.name === 'li') items.push(each)
      else (items.at(-1)?.parts ?? before).push(each)
    return [...before, { ...made, parts: items }]
  }
  const note = visit(root, [], {})
  return root.isCut || isFull() ? [...note, cutMark(words)] : note
}

export function noteText(note: readonly Part[], words: DocumentWords = documentWords): string {
  function visit(part: Part): string {
    if (typeof part === 'string') return part
    const { name } = part
    const inner = part.parts.map(visit).join('')
    if (name === 'del') return inner.replace(/\S(?:.*\S)?/g, (each) => words.struck(each))
    if (name === 'sup') return `^${inner}`
    if (name === 'td' || name === 'th') return `${inner.trim().replace(/\s+/g, ' ')} | `
    if (name === 'tr') return `\n${inner.trim().replace(/ \|$/, '')}\n`
    if (name === 'li') return `\n• ${inner.trim()}\n`
    return BLOCKS.includes(name) ? `\n${inner}\n` : inner
  }
  const lines = note
    .map(visit)
    .join('')
    .split(/[\r\n]/)
  return lines
    .map((line) => line.trim().replace(/\s+/g, ' '))
    .filter(Boolean)
    .join('\n')
}

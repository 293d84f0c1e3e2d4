/** Reads the text of RTF, with struck, deleted, hidden and raised text. Table cells end in a bar. */
import { lookUp } from '../../clinical/json.ts'
import { decodeText, fromSymbolFont } from './characters.ts'
import { CHARACTERS_MAX, PARTS_MAX, tag, type Tag } from './tree.ts'

const TOKEN = /\\([a-z]{1,32})(-?\d{1,10})? ?|\\'([\da-f]{2})|\\([^])|([{}])|([^\\{}\r\n\0]+)/gi
const UNSEEN =
  /^(?:fonttbl|colortbl|stylesheet|info|pict|nonshppict|objdata|fldinst|sp|shprslt|nonesttables)$/
const BREAKS = /^(?:par|line|row|sect|page|footnote|header[lrf]?|footer[lrf]?|shptxt|[\r\n])$/
const SIGNS = Object.fromEntries(
  'tab=\t,cell= | ,nestcell= | ,bullet=•,endash=–,emdash=—,enspace= ,emspace= ,lquote=‘,rquote=’,ldblquote=“,rdblquote=”,~=\u00a0,_=-'
    .split(',')
    .map((each) => each.split('=') as [string, string]),
)
const PAGE_OF_CHARSET: Readonly<Record<number, number>> = {
  77: 10000,
  128: 932,
  129: 949,
  134: 936,
  136: 950,
  161: 1253,
  162: 1254,
  163: 1258,
  177: 1255,
  178: 1256,
  186: 1257,
  204: 1251,
  222: 874,
  238: 1250,
}
const PAGES: Readonly<Record<number, string>> = {
  932: 'sjis',
  936: 'gbk',
  949: 'euc-kr',
  950: 'big5',
  10000: 'mac',
  65001: 'utf-8',
}
const PLAIN = { strike: 0, striked: 0, deleted: 0, v: 0, super: 0, up: 0, sub: 0, b: 0 }
const DEPTH_MAX = 1000

/** `source` has one character for each byte. Undefined if it is nested too deeply. */
export function rtfPage(source: string, mayCut = false): Tag | undefined {
  const page = tag('pre')
  const tokens = new RegExp(TOKEN)
  const fontPages = new Map<number, number | undefined>()
  const symbolFonts = new Set<number>()
  let state = { ...PLAIN, f: 0, deff: 0, uc: 1, ansicpg: 1252, unseen: '' }
  const outer: (typeof state)[] = []
  // The bytes of a character are decoded together. After \u, its stand-in is skipped.
  let bytes = ''
  let toSkip = 0
  let lastLook = ''
  let characters = 0

  function write(words: string): void {
    if (state.unseen === 'fonttbl' && /^\s*symbol\b/i.test(words)) symbolFonts.add(state.f)
    const field = state.unseen === 'fldinst' && /SYMBOL (\d+) \\f "Symbol"/.exec(words)
    if (state.unseen && !field) return
    if (field) words = String.fromCharCode(Number(field[1]))
    const shown = field || symbolFonts.has(state.f) ? fromSymbolFont(words) : words
    const name = state.super || state.up ? 'sup' : state.sub ? 'sub' : state.b ? 'b' : 'span'
    const isStruck = state.strike || state.striked || state.deleted
    const style = `${isStruck ? 'text-decoration:line-through' : ''};${state.v ? 'display:none' : ''}`
    if (lastLook === name + style) (page.parts.at(-1) as Tag).parts[0] += shown
    else page.parts.push(tag(name, [shown], { style }))
    lastLook = name + style
    characters += shown.length
  }

  function flush(): void {
    if (bytes === '') return
    const number = symbolFonts.has(state.f) ? 1252 : (fontPages.get(state.f) ?? state.ansicpg)
    const charset = PAGES[number] ?? `windows-${number}`
    write(
      /[\x80-\xff]/.test(bytes)
        ? decodeText(
            Uint8Array.from(bytes, (each) => each.charCodeAt(0)),
            charset,
          )
        : bytes,
    )
    bytes = ''
  }

  function control(word: string, value: number): void {
    const sign = BREAKS.test(word) ? '\n' : lookUp(SIGNS, word)
    if (sign) return write(sign)
    if (word === 'pict' && !state.unseen) {
      page.parts.push(tag('img'))
      lastLook = ''
    }
    if (word === 'u') {
      write(String.fromCharCode(value))
      toSkip = Math.max(state.uc, 0)
    } else if (word === '*') state.unseen = state.unseen ? 'nested' : '*'
    // Text boxes and pictures are marked as optional.
    else if (state.unseen === '*') state.unseen = /^shp(?:inst|pict)$/.test(word) ? '' : word
    else if (UNSEEN.test(word)) state.unseen ||= word
    else if (word === 'bin') tokens.lastIndex += Math.max(value, 0)
    else if (word === 'fcharset') fontPages.set(state.f, PAGE_OF_CHARSET[value])
    else if (word === 'plain') Object.assign(state, PLAIN, { f: state.deff })
    else if (word === 'deff') state.f = state.deff = value
    else if (word === 'nosupersub') state.super = state.sub = 0
    else if (word !== 'unseen' && Object.hasOwn(state, word))
      Object.assign(state, { [word]: value })
  }

  for (let token; (token = tokens.exec(source));) {
    const [, word, value = '1', hex, symbol = '', brace, written] = token
    const run = hex
      ? String.fromCharCode(parseInt(hex, 16))
      : /[\\{}]/.test(symbol)
        ? symbol
        : written
    if (run !== undefined) {
      if (state.unseen !== 'pict') bytes += run.slice(toSkip)
      toSkip = Math.max(toSkip - run.length, 0)
      continue
    }
    flush()
    // Each run is two parts: an element and its text.
    if (mayCut && (characters > CHARACTERS_MAX || 2 * page.parts.length > PARTS_MAX))
      return { ...page, isCut: true }
    toSkip = 0
    if (brace === undefined) control(word ?? symbol, Number(value))
    else if (brace === '}') state = outer.pop() ?? state
    else if (outer.push({ ...state }) > DEPTH_MAX) return undefined
  }
  flush()
  return page
}

/** The thread of pdf-text.ts: finds a PDF's text, and whether the file shows more than that text. */
import { workerData, type MessagePort } from 'node:worker_threads'
import { addPdfPolyfills } from '../../primitives/platform/pdf-polyfills.ts'

addPdfPolyfills()
const { getDocument, OPS, Util } = await import('unpdf/pdfjs')

type Pdf = Awaited<ReturnType<typeof getDocument>['promise']>
type Page = Awaited<ReturnType<Pdf['getPage']>>

const LIMITS = { pages: 300, characters: 2_000_000, imagePixels: 2_000_000 }
/** Logos may cover this share of a page, within this share of its height from the top or bottom. */
const LOGO = { area: 0.05, margin: 0.17 }
/** Rules and tables have no curved or slanted strokes. Handwriting and outlined letters have many. */
const STROKES_MAX = 60
/** The length of each step of a path, by its code: move, line, two kinds of curve, and close. */
const STEP_LENGTHS = [3, 3, 7, 5, 1]
const HARMLESS = /TT: |standardFontDataUrl|Indexing all|ICC|fake worker/
const TEXT_ANNOTATIONS = /^(?:Link|Widget|Text|FreeText|Popup|Highlight|Underline|StrikeOut)$/
const NAMES = new Map(Object.entries(OPS).map(([name, code]) => [code, name]))

/** Whether the text found so far is all that the current file shows. It is reset for each file. */
let complete = true
// A warning is the only sign that PDF.js has skipped something.
Object.assign(console, {
  warn(message: string): void {
    if (!HARMLESS.test(message)) markIncomplete()
  },
})
process.on('unhandledRejection', markIncomplete)

function markIncomplete(): void {
  complete = false
}

const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0

/**
 * Whether extracted text is nonsense. A font without a map to Unicode gives control characters, or
 * letters that make no words.
 */
const isGarbled = (text: string): boolean =>
  count(text, /(?![\s\uf0a7\uf0b7])[\p{Cc}\p{Co}\ufffd]/gu) > 2 ||
  count(text, /[aeiouy]/gi) < count(text, /[a-z]/gi) / 5 ||
  count(text, /[!"#$%&'+@]/g) > count(text, /\p{L}/gu) / 2

/** Counts the curves and slanted lines of a path. */
function strokesIn(path: ArrayLike<number>): number {
  let strokes = 0
  for (let at = 0; at < path.length; at += STEP_LENGTHS[path[at]!]!) {
    const isSlanted = path[at + 1] !== path[at - 2] && path[at + 2] !== path[at - 1]
    if (path[at] === 2 || path[at] === 3 || (path[at] === 1 && isSlanted)) strokes++
  }
  return strokes
}

/** Whether a page draws nothing but its extracted text, straight rules, and logos in its margins. */
async function showsOnly(text: string, page: Page): Promise<boolean> {
  const { fnArray, argsArray } = await page.getOperatorList({ annotationMode: 0 })
  const { width, height, transform } = page.getViewport({ scale: 1 })
  const saved: number[][] = []
  let matrix = transform as number[]
  let logos = 0
  let drawn = 0
  let glyphs = ''
  const isInMargin = (box: number[]): boolean => {
    const bounds = [Infinity, Infinity, -Infinity, -Infinity]
    Util.axialAlignedBoundingBox(box, matrix, bounds)
    return bounds[3]! < LOGO.margin * height || bounds[1]! > (1 - LOGO.margin) * height
  }
  for (const [at, code] of fnArray.entries()) {
    const name = NAMES.get(code) ?? ''
    const args = argsArray[at]
    if (name === 'save' || name === 'paintFormXObjectBegin') saved.push(matrix)
    if (name === 'restore' || name === 'paintFormXObjectEnd') matrix = saved.pop() ?? matrix
    else if (name === 'transform') matrix = Util.transform(matrix, args)
    else if (name === 'paintFormXObjectBegin' && args[0]) matrix = Util.transform(matrix, args[0])
    else if (name === 'showText') for (const glyph of args[0]) glyphs += glyph?.unicode ?? ''
    else if (name === 'constructPath') {
      const strokes = strokesIn(args[1][0] ?? [])
      // Four make a bullet or a rounded box.
      if (strokes > 0 && strokes !== 4 && !isInMargin(args[2])) drawn += strokes
    } else if (/^paint(?:Inline)?Image/.test(name)) {
      if (!name.endsWith('XObject') || !isInMargin([0, 0, 1, 1])) return false
      logos += Math.abs(matrix[0]! * matrix[3]! - matrix[1]! * matrix[2]!) / (width * height)
    } else if (args?.[0] === 'TilingPattern') return false
  }
  if (text.trim() === '' && logos + drawn > 0) return false
  // The text leaves out what lies beyond the edge of a cropped page.
  const isAllRead = count(glyphs, /[a-z]/gi) <= count(text, /[a-z]/gi)
  return isAllRead && logos <= LOGO.area && drawn <= STROKES_MAX && !isGarbled(glyphs)
}

/** Yields the texts of the pages, annotations and metadata, and notes whatever it cannot read. */
async function* extractTexts(pdf: Pdf): AsyncGenerator<unknown> {
  let characters = 0
  for (let number = 1; number <= Math.min(pdf.numPages, LIMITS.pages); number++) {
    const page = await pdf.getPage(number)
    const { items } = await page.getTextContent()
    const text = items
      .map((item) => ('str' in item ? item.str + (item.hasEOL ? '\n' : '') : ''))
      .join('')
    characters += text.trim().length
    yield text
    for (const each of await page.getAnnotations({ intent: 'any' })) {
      yield* [each.contentsObj?.str, each.fieldValue, each.textContent?.join('\n')]
      if (!TEXT_ANNOTATIONS.test(each.subtype) || each.pushButton) markIncomplete()
    }
    if (complete && !(await showsOnly(text, page))) markIncomplete()
    page.cleanup()
  }
  const info = (await pdf.getMetadata()).info as Record<string, unknown>
  yield* [info['Title'], info['Subject'], info['Keywords']]
  const hidesMore =
    info['EncryptFilterName'] || info['IsXFAPresent'] || (await pdf.getAttachments())
  if (hidesMore || characters === 0 || pdf.numPages > LIMITS.pages) markIncomplete()
}

const { port, signal } = workerData as { port: MessagePort; signal: Int32Array }

function send(message: unknown): void {
  port.postMessage(message)
  Atomics.add(signal, 0, 1)
  Atomics.notify(signal, 0)
}

port.on('message', async (data: Uint8Array) => {
  complete = true
  const texts: unknown[] = []
  const task = getDocument({ data, maxImageSize: LIMITS.imagePixels, useSystemFonts: true })
  try {
    for await (const text of extractTexts(await task.promise)) texts.push(text)
  } catch {
    // The file counts as unreadable, and the text before the damage is still searched.
    markIncomplete()
  }
  const lines = texts.filter(Boolean).join('\n')
  // A hyphen at the end of a line may lie inside a word or between two, so both readings count.
  const hyphenated = lines.match(/\p{L}{1,40}[-\u00ad\u2010]\n\p{Ll}+/gu) ?? []
  const text = [lines, ...hyphenated.map((word) => word.replace(/.\n/, ''))].join('\n')
  const result = {
    text: text.slice(0, LIMITS.characters),
    complete: complete && text.length <= LIMITS.characters,
  }
  await task.destroy()
  send(result)
})
send('ready')

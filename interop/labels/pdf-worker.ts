/**
 * The thread of pdf-text.ts: finds a PDF's text, and whether the file shows more than that text.
 */
import { workerData, type MessagePort } from 'node:worker_threads'
import { getDocument, OPS, Util } from 'unpdf/pdfjs'

type Pdf = Awaited<ReturnType<typeof getDocument>['promise']>
type Page = Awaited<ReturnType<Pdf['getPage']>>

const LIMITS = { pages: 300, characters: 2_000_000, imagePixels: 2_000_000 }
/** Logos may cover this share of a page, within this share of its height from the top or bottom. */
const LOGO = { area: 0.05, margin: 0.17 }
/**
 * A page whose body has more curved or slanted strokes than this may show writing that is not text.
 * Rules and tables have none, while handwriting and outlined letters have many.
 */
const IRREGULAR_STROKES_MAX = 60
/** The length of each step of a path, by its code: move, line, two kinds of curve, and close. */
const STEP_LENGTHS = [3, 3, 7, 5, 1]
const STEP = { line: 1, cubicCurve: 2, quadraticCurve: 3 }
/** So many curves make a bullet or a rounded box, which hides no writing. */
const ROUNDED_SHAPE_STROKES = 4
/** Text that passes either bound counts as garbled. */
const UNMAPPED_GLYPHS_MAX = 2
const LETTERS_PER_VOWEL_MAX = 5
/** The warnings of PDF.js that do not mean that it has skipped content. */
const HARMLESS_WARNING = /TT: |standardFontDataUrl|Indexing all|ICC|fake worker/
const TEXT_ANNOTATIONS = /^(?:Link|Widget|Text|FreeText|Popup|Highlight|Underline|StrikeOut)$/
const OPERATOR_NAMES = new Map(Object.entries(OPS).map(([name, code]) => [code, name]))

/** Whether the text found so far is all that the current file shows. It is reset for each file. */
let isFullyExtracted = true
// A warning is the only sign that PDF.js has skipped something, so its warnings are caught here.
Object.assign(console, {
  warn(message: string): void {
    if (!HARMLESS_WARNING.test(message)) markIncomplete()
  },
})
process.on('unhandledRejection', markIncomplete)

function markIncomplete(): void {
  isFullyExtracted = false
}

const countMatches = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0

/**
 * Whether extracted text is nonsense. A font without a map to Unicode gives control characters, or
 * letters that make no words.
 */
function isGarbled(text: string): boolean {
  // U+F0A7 and U+F0B7 are the bullets of symbol fonts.
  const hasUnmappedGlyphs =
    countMatches(text, /(?![\s\uf0a7\uf0b7])[\p{Cc}\p{Co}\ufffd]/gu) > UNMAPPED_GLYPHS_MAX
  const lacksVowels =
    countMatches(text, /[aeiouy]/gi) < countMatches(text, /[a-z]/gi) / LETTERS_PER_VOWEL_MAX
  const hasManySymbols = countMatches(text, /[!"#$%&'+@]/g) > countMatches(text, /\p{L}/gu) / 2
  return hasUnmappedGlyphs || lacksVowels || hasManySymbols
}

/** Counts the curves and slanted lines of a path. */
function countIrregularStrokes(path: ArrayLike<number>): number {
  let strokes = 0
  for (let at = 0; at < path.length; at += STEP_LENGTHS[path[at]!]!) {
    // A step is its code and its coordinates, so the previous point stands just before `at`.
    const isSlanted = path[at + 1] !== path[at - 2] && path[at + 2] !== path[at - 1]
    const isCurve = path[at] === STEP.cubicCurve || path[at] === STEP.quadraticCurve
    if (isCurve || (path[at] === STEP.line && isSlanted)) strokes++
  }
  return strokes
}

/**
 * Whether a page draws nothing but its extracted text, straight rules, and logos in its margins.
 */
async function pageShowsOnlyText(text: string, page: Page): Promise<boolean> {
  const { fnArray, argsArray } = await page.getOperatorList({ annotationMode: 0 })
  const { width, height, transform } = page.getViewport({ scale: 1 })
  const savedMatrices: number[][] = []
  let matrix = transform as number[]
  let logoShare = 0
  let bodyStrokes = 0
  let drawnText = ''
  const isInMargin = (box: number[]): boolean => {
    const bounds = [Infinity, Infinity, -Infinity, -Infinity]
    Util.axialAlignedBoundingBox(box, matrix, bounds)
    return bounds[3]! < LOGO.margin * height || bounds[1]! > (1 - LOGO.margin) * height
  }
  for (const [at, code] of fnArray.entries()) {
    const name = OPERATOR_NAMES.get(code) ?? ''
    const args = argsArray[at]
    // The first four cases track the matrix that maps what is drawn onto the page.
    if (name === 'save') {
      savedMatrices.push(matrix)
    } else if (name === 'paintFormXObjectBegin') {
      savedMatrices.push(matrix)
      if (args[0]) matrix = Util.transform(matrix, args[0])
    } else if (name === 'restore' || name === 'paintFormXObjectEnd') {
      matrix = savedMatrices.pop() ?? matrix
    } else if (name === 'transform') {
      matrix = Util.transform(matrix, args)
    } else if (name === 'showText') {
      for (const glyph of args[0]) drawnText += glyph?.unicode ?? ''
    } else if (name === 'constructPath') {
      const strokes = countIrregularStrokes(args[1][0] ?? [])
      const mayBeWriting = strokes > 0 && strokes !== ROUNDED_SHAPE_STROKES
      if (mayBeWriting && !isInMargin(args[2])) bodyStrokes += strokes
    } else if (/^paint(?:Inline)?Image/.test(name)) {
      // An image fills the unit square under the current matrix. Any but a logo may show text.
      const mayBeLogo = name.endsWith('XObject') && isInMargin([0, 0, 1, 1])
      if (!mayBeLogo) return false
      const area = Math.abs(matrix[0]! * matrix[3]! - matrix[1]! * matrix[2]!)
      logoShare += area / (width * height)
    } else if (args?.[0] === 'TilingPattern') {
      // A pattern can draw anything, and its content is not inspected.
      return false
    }
  }
  const hasOnlyDrawings = text.trim() === '' && logoShare + bodyStrokes > 0
  if (hasOnlyDrawings) return false
  // The text leaves out what lies beyond the edge of a cropped page, so count the letters.
  const hasAllDrawnLetters = countMatches(drawnText, /[a-z]/gi) <= countMatches(text, /[a-z]/gi)
  return (
    hasAllDrawnLetters &&
    logoShare <= LOGO.area &&
    bodyStrokes <= IRREGULAR_STROKES_MAX &&
    !isGarbled(drawnText)
  )
}

/**
 * Whether a file may have content outside its pages: it is encrypted, is an XFA form or has
 * embedded files.
 */
async function mayHideContent(pdf: Pdf, info: Record<string, unknown>): Promise<boolean> {
  if (info['EncryptFilterName'] || info['IsXFAPresent']) return true
  return Boolean(await pdf.getAttachments())
}

/**
 * Yields the texts of the pages, annotations and metadata. It calls `markIncomplete` if the file
 * shows anything else, has no text, or has too many pages.
 */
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
    if (isFullyExtracted && !(await pageShowsOnlyText(text, page))) markIncomplete()
    page.cleanup()
  }
  const info = (await pdf.getMetadata()).info as Record<string, unknown>
  yield* [info['Title'], info['Subject'], info['Keywords']]
  const hidesMore = await mayHideContent(pdf, info)
  if (hidesMore || characters === 0 || pdf.numPages > LIMITS.pages) markIncomplete()
}

const { port, signal } = workerData as { port: MessagePort; signal: Int32Array }

/** Posts a message, and wakes the parent thread, which waits synchronously on `signal`. */
function sendAndWakeParent(message: unknown): void {
  port.postMessage(message)
  Atomics.add(signal, 0, 1)
  Atomics.notify(signal, 0)
}

// Each message is one PDF. The answer has its text, and whether that text is all that it shows.
port.on('message', async (data: Uint8Array) => {
  isFullyExtracted = true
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
    complete: isFullyExtracted && text.length <= LIMITS.characters,
  }
  await task.destroy()
  sendAndWakeParent(result)
})
sendAndWakeParent('ready')

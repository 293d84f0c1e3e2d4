/** All of PDF.js runs here, away from the page and its keys. Only pixels and text go back. */
import { addPdfPolyfills } from 'stele/summary'
import { registerImageDecoders } from 'unpdf'
import type * as PdfJs from 'unpdf/pdfjs'
import type { PdfPage, PdfRequest } from './pdf.ts'

const SIDE_PIXELS = 2200
/** An A4 page at 600 dpi has 35 million. */
const IMAGE_PIXELS_MAX = 80_000_000
/** The device's fonts stand in for the standard ones, which PDF.js calls Foxit. */
const HARMLESS = /fake worker|TT: |standardFontDataUrl|Foxit|system font|Indexing all|ICC/

/** All that PDF.js needs of a document. */
const ownerDocument = {
  fonts: (self as { fonts?: FontFaceSet }).fonts,
  createElement: () => new OffscreenCanvas(1, 1),
} as never

/** PDF.js makes its filters from SVG elements, which a worker lacks. */
function FilterFactory(): object {
  return new Proxy({}, { get: () => () => 'none' })
}

let task: ReturnType<typeof PdfJs.getDocument> | undefined
let isPartial = false
// A warning is the only sign that PDF.js has skipped something.
Object.assign(console, { warn: (message: string) => (isPartial ||= !HARMLESS.test(message)) })
// The decoders of CCITT, JBIG2 and JPEG 2000 come as modules, so nothing needs to be fetched.
Object.assign(self, { window: self, fetch: (url: string) => Promise.reject(new Error(url)) })
// Without this property, PDF.js computes masks itself instead of using filters.
Reflect.deleteProperty(OffscreenCanvasRenderingContext2D.prototype, 'filter')
registerImageDecoders()
addPdfPolyfills()

async function answer({ bytes, number, draws }: PdfRequest): Promise<PdfPage> {
  if (bytes) {
    const { getDocument } = await import('unpdf/pdfjs')
    await task?.destroy()
    isPartial = false
    const surroundings = { ownerDocument, FilterFactory }
    const fonts = { useSystemFonts: true, disableFontFace: false, useWorkerFetch: true }
    task = getDocument({ data: bytes, maxImageSize: IMAGE_PIXELS_MAX, ...fonts, ...surroundings })
  }
  const pdf = await task!.promise
  const page = await pdf.getPage(number)
  const { items } = await page.getTextContent()
  const printed = items.map((item) => ('str' in item ? item.str + (item.hasEOL ? '\n' : '') : ''))
  const added = (await page.getAnnotations()).flatMap((each) => [
    each.fieldValue,
    each.contentsObj?.str,
  ])
  const words = [printed.join(''), ...added].filter(Boolean).join('\n').trim()
  if (!draws) return { pages: pdf.numPages, words, isPartial }
  const { width, height } = page.getViewport({ scale: 1 })
  const viewport = page.getViewport({ scale: SIDE_PIXELS / Math.max(width, height) })
  const canvas = new OffscreenCanvas(viewport.width, viewport.height)
  await page.render({ canvas: canvas as never, viewport }).promise
  page.cleanup()
  return { pages: pdf.numPages, words, isPartial, picture: await canvas.convertToBlob() }
}

addEventListener('message', ({ data, ports: [port] }: MessageEvent<PdfRequest>) => {
  void answer(data)
    .catch(({ name }: Error) => (name === 'PasswordException' ? 'locked' : 'failed'))
    .then((result) => port!.postMessage(result))
})

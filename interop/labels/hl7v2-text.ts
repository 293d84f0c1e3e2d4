/** Prepares an HL7 v2 message in an attachment for the word search. */
import { createUnescape, delimitersOf } from '../hl7v2/encoding.ts'

const PDF_PIECE = /(?<=pdf\^base64\^)[a-z\d+/=]+(?=\||$)/i
/** "%PDF" in base64. */
const PDF_START = 'JVBER'

/**
 * Splits a message into the RXA segments of a vaccination, and the other text. The segment names
 * PID and ARV are removed, because they are also medical abbreviations. Undefined if the text is
 * not HL7 v2.
 */
export function readHl7v2(text: string): { vaccines: string; rest: string } | undefined {
  const delimiters = delimitersOf(text)
  if (delimiters === undefined) return undefined
  const unescape = createUnescape(delimiters, 'utf-8')
  const vaccines: string[] = []
  const rest: string[] = []
  let isVaccination = false
  for (const line of withWholePdfs(text.split(/[\r\n]+/))) {
    const fields = line.trim().split(delimiters.field, 9)
    const name = fields[0]!
    if (name === 'MSH') isVaccination = fields[8]?.startsWith('VXU') === true
    const content = name === 'PID' || name === 'ARV' ? line.replace(name, '') : line
    if (isVaccination && name === 'RXA') vaccines.push(content)
    else rest.push(content)
  }
  // Both readings count: an escape may stand inside a word or between two.
  const bothWays = (lines: readonly string[]): string => {
    const written = lines.join('\n')
    return [...new Set([written, unescape(written)])].join('\n')
  }
  return { vaccines: bothWays(vaccines), rest: bothWays(rest) }
}

/** Joins a PDF that was split over several OBX segments. Pieces that do not end as a PDF stay apart. */
function withWholePdfs(segments: readonly string[]): string[] {
  const files: { at: number; data: string }[][] = []
  for (const [at, segment] of segments.entries()) {
    const data = segment.startsWith('OBX') ? PDF_PIECE.exec(segment)?.[0] : undefined
    if (data?.startsWith(PDF_START)) files.push([])
    if (data) files.at(-1)?.push({ at, data })
  }
  const joined = [...segments]
  for (const pieces of files.filter(({ length }) => length > 1)) {
    const whole = pieces.map(({ data }) => data).join('')
    const content = Buffer.from(whole, 'base64').toString('latin1').trimEnd()
    const hasPaddingInside = /=[^=]/.test(whole)
    const isOnePdf = content.endsWith('%%EOF') && !content.includes('%PDF-', 1)
    if (hasPaddingInside || !isOnePdf) continue
    // The first segment gets the whole file, and the others lose their pieces.
    for (const [i, { at }] of pieces.entries())
      joined[at] = segments[at]!.replace(PDF_PIECE, i === 0 ? whole : '')
  }
  return joined
}

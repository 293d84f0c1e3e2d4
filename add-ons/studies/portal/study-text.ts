/** Reads the text of a chosen study file, which the gateway then checks. */
import { text } from '../../../portal/text/staff/studies.ts'

/** Windows PowerShell saves redirected output as UTF-16 with a byte order mark. */
function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

export function readStudyText(bytes: Uint8Array): { content: string } | { problem: string } {
  const content = new TextDecoder(encodingOf(bytes)).decode(bytes)
  if (content.includes('\uFFFD')) return { problem: text.form.fileEncoding }
  // WebAPI wraps a definition in a string, where its quotes are escaped.
  if (/"PrimaryCriteria\\?"\s*:/.test(content)) return { problem: text.form.fileIsAtlas }
  // JSON has no line breaks within strings, so its indentation can go before its size is judged.
  return { content: /^\s*\{\s*"/.test(content) ? content.replaceAll(/\n[ \t]+/g, '\n') : content }
}

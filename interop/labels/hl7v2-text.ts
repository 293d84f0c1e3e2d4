/** Prepares an HL7 v2 message in an attachment for the word search. */
import { createUnescape, delimitersOf } from '../hl7v2/encoding.ts'

/**
 * The RXA segments of a vaccination record, and the other text. The segment names PID and ARV go,
 * because they are also medical abbreviations. Undefined if the text is not HL7 v2.
 */
export function readHl7v2(text: string): { vaccines: string; rest: string } | undefined {
  const delimiters = delimitersOf(text)
  if (delimiters === undefined) return undefined
  const unescape = createUnescape(delimiters, 'utf-8')
  const vaccines: string[] = []
  const rest: string[] = []
  let isVaccination = false
  for (const line of text.split(/[\r\n]+/)) {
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

import { styleText } from 'node:util'
import { stackOf } from '../../host/source-stacks.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'

/** Exit codes of the command line: scripts rely on them. */
export const EXIT = { ok: 0, failure: 1, usage: 2, notReady: 3, verificationFailed: 4, incomplete: 5 } as const

/** Data goes to stdout, messages to stderr, so that output can be piped. */
export function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

export function say(text: string): void {
  process.stderr.write(`${text}\n`)
}

/** Suggests the next step to a person at a terminal. Scripts that capture stderr do not get it. */
export function suggest(text: string): void {
  if (process.stderr.isTTY) say(`next: ${text}`)
}

/** One line of JSON: bytes as lower-case hex, big integers as decimal strings. */
export function printJson(value: unknown): void {
  const json = JSON.stringify(value, (_, inner: unknown) => (typeof inner === 'bigint' ? inner.toString() : inner instanceof Uint8Array ? toHex(inner) : inner))
  // JSON may leave these as they are, but a terminal acts on them.
  print(json.replaceAll(/[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`))
}

/** Text that someone else wrote, without what could steer a terminal or break the line. */
export const plain = (text: string): string => text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' ')

/** Left-aligned columns; the first row is the heading. Cells may hold what others wrote: without control characters and direction marks no cell can look like more than it is, or rewrite others. */
export function table(cells: readonly (readonly string[])[]): string {
  const rows = cells.map((row) => row.map(plain))
  const widths = (rows[0] ?? []).map((_, column) => rows.reduce((width, row) => Math.max(width, (row[column] ?? '').length), 0))
  return rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ').trimEnd()).join('\n')
}

export const good = (text: string): string => paint('green', text)
export const bad = (text: string): string => paint('red', text)
export const dim = (text: string): string => paint('dim', text)

function paint(style: 'green' | 'red' | 'dim', text: string): string {
  return process.env['NO_COLOR'] === undefined && process.stdout.isTTY ? styleText(style, text) : text
}

/** One clear line: what went wrong, with the values that explain it. Never a stack, unless the fault is a bug. */
export function explain(error: unknown): string {
  if (error instanceof SteleError) {
    const details = Object.entries(error.details).filter(([, value]) => value !== undefined).map(([name, value]) => `${name}=${typeof value === 'object' ? JSON.stringify(value) : String(value)}`).join(' ')
    // The client's errors have several lines; the details belong to the first.
    const [first, ...rest] = error.message.split('\n')
    const text = [details === '' ? first : `${first} (${details})`, ...rest].join('\n')
    return `${error.code}: ${text}${error.code === 'INVARIANT_BROKEN' ? `\n${stackOf(error) ?? ''}` : ''}`
  }
  if (error instanceof Error) {
    const { code } = error as NodeJS.ErrnoException
    return code === undefined ? stackOf(error) ?? error.message : error.message.startsWith(code) ? error.message : `${code}: ${error.message}`
  }
  return String(error)
}

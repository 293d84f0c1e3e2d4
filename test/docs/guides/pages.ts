// Reads the code blocks of the guides, and splits shell blocks into commands and words.
import { globSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { ROOT } from '../../../docs/generate/sources.ts'

const DOCS = fileURLToPath(new URL('docs/', ROOT))
const QUOTED = String.raw`'[^']*'|"(?:\\.|[^"\\])*"|\\.`
const HERE_DOCUMENT = String.raw`<<'(\w+)'\n.*?\n\1(?=\n|$)`
const COMMENT = String.raw`(?<!\S)#[^\n]*`
const COMMAND = new RegExp(`(?:${HERE_DOCUMENT}|${COMMENT}|${QUOTED}|[^\\n])+`, 'gs')
const TOKEN = new RegExp(
  `${HERE_DOCUMENT}|${COMMENT}|[$<]\\(|[;|&()<>]|(?:${QUOTED}|(?!\\$\\()[^\\s;|&()<>])+`,
  'gs',
)

/** `page` is a path below docs/. A block in a list loses the list's indentation. */
export function blocksOf(page: string, language = 'sh'): string[] {
  const fenced = new RegExp(`^( *)\`\`\`${language}\n(.*?)\n\\1\`\`\`$`, 'gms')
  return [...readFileSync(DOCS + page, 'utf8').matchAll(fenced)].map(([, indent, body]) =>
    body.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  )
}

/** Maps each path after "Save this as" in a page's text to the code block that follows it. */
export function filesToSave(text: string): Map<string, string> {
  const found = text.matchAll(/Save this as\s`([^`]+)`:\n\n```ts\n(.*?)^```$/gms)
  return new Map([...found].map(([, path, code]) => [path, code]))
}

export const pagesWithCommands = () =>
  globSync('**/*.md', { cwd: DOCS }).filter((page) => blocksOf(page).length > 0)

/** A command ends with its line, unless a backslash, a quote or a here-document continues it. */
export const commandsOf = (block: string) =>
  block.match(COMMAND)!.filter((command) => !/^\s*#/.test(command))

/** The words of each program that a command starts, also in pipes and unquoted substitutions. */
export function callsOf(command: string): string[][] {
  const calls: string[][] = []
  const open: string[][] = [[]]
  for (const [token] of command.replaceAll('\\\n', '').matchAll(TOKEN)) {
    if (/^(?:#|<<)/.test(token)) continue
    if (/^[$<]?\($/.test(token)) {
      open.at(-1)!.push('SUBSTITUTION')
      open.push([])
    } else if (token === ')') calls.push(open.pop()!)
    else if (/^[;|&<>]$/.test(token)) calls.push(...open.splice(-1, 1, []))
    else open.at(-1)!.push(token.replace(/^(['"])(.*)\1$/s, '$2'))
  }
  return [...calls, ...open]
}

/**
 * Makes a stack trace of the bundle name source files and lines. Only a trace that is shown is
 * translated, because reading a source map takes time and memory, and Node's streams ask for the
 * trace of every socket error.
 */
import { readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'

const BUNDLE = new URL('./', import.meta.url).href
const POSITION = /(file:\/\/\S+\.js):(\d+):(\d+)/g
const maps = new Map<string, SourceMap>()

function mapOf(url: string): SourceMap | undefined {
  // A trace begins with the error's message, which may quote anybody's text.
  const isInBundle = url.startsWith(BUNDLE) && /^[\w.-]+$/.test(url.slice(BUNDLE.length))
  if (!isInBundle) return undefined
  if (maps.has(url)) return maps.get(url)
  try {
    maps.set(url, new SourceMap(JSON.parse(readFileSync(new URL(`${url}.map`), 'utf8'))))
  } catch {
    // Generated code has no map, and a process out of file handles cannot read one. The error that
    // is being reported matters more, so its trace keeps the position in the bundle.
  }
  return maps.get(url)
}

function inSource(position: string, url: string, line: string, column: string): string {
  const origin = mapOf(url)?.findOrigin(Number(line), Number(column))
  if (origin === undefined || !('fileName' in origin)) return position
  return `${origin.fileName}:${origin.lineNumber}:${origin.columnNumber}`
}

/** Use it in place of `error.stack`. It also takes an error that came from a thread. */
export const stackOf = (error: Error): string | undefined =>
  error.stack?.replace(POSITION, inSource)

/** Covers the errors that Node itself prints when it ends the process. */
export function translateUncaught(): void {
  process.on('uncaughtExceptionMonitor', (error: unknown) => {
    if (error instanceof Error) Reflect.set(error, 'stack', stackOf(error))
  })
}

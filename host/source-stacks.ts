/**
 * Makes the bundle's stack traces name source files and lines. Each entry of the bundle imports this
 * module first. It reads a source map only when a trace needs it, whereas `--enable-source-maps`
 * reads all of them at every start.
 */
import { readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'

const BUNDLE = new URL('./', import.meta.url).href
const POSITION = /(file:\/\/\S+\.js):(\d+):(\d+)/g
const maps = new Map<string, SourceMap>()

function mapOf(url: string): SourceMap | undefined {
  if (!url.startsWith(BUNDLE)) return undefined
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

const format = Error.prepareStackTrace
Error.prepareStackTrace = (error, frames): string =>
  String(format(error, frames)).replace(POSITION, inSource)

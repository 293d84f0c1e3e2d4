/** Answers requests for the manual's site from its folder, for the gateway and for `stele docs`. */
import type { Stats } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import type { IncomingHttpHeaders } from 'node:http'
import { extname, join, posix } from 'node:path'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { errorCode } from '../primitives/error.ts'

export interface ManualSite {
  readonly folder: string
  /** The search runs scripts, so it must stay off an origin that holds users' keys. */
  readonly hasSearch: boolean
}

export interface ManualAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body?: Buffer
}

/** The kinds of file that are served without the search. A browser runs none of them as a script. */
const PAGE_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.txt': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
}
/** No part of a name starts with a dot, so no name leads out of the folder. */
const NAME = /^(?:\w[\w.-]*\/)*\w[\w.-]*$/
const SCRIPT_ELEMENT = /<script\b[^>]*><\/script>/g

function contentType(name: string, hasSearch: boolean): string | undefined {
  if (!name.startsWith('search/')) return PAGE_TYPES[extname(name)]
  if (!hasSearch) return undefined
  return name.endsWith('.js') ? 'text/javascript; charset=utf-8' : 'application/octet-stream'
}

function contentPolicy(name: string, hasSearch: boolean): string {
  const search = ["script-src 'self' 'wasm-unsafe-eval'", "connect-src 'self'"]
  return [
    "default-src 'none'",
    ...(hasSearch ? search : []),
    // A diagram holds its own styles.
    name.endsWith('.svg') ? "style-src 'unsafe-inline'" : "style-src 'self'",
    "img-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join('; ')
}

async function statIfPresent(path: string): Promise<Stats | undefined> {
  try {
    return await stat(path)
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ENAMETOOLONG'].includes(errorCode(error) ?? '')) return undefined
    throw error
  }
}

/**
 * Answers a request for `path`, which is relative to the site's root. Returns undefined if the site
 * has no such file. Each request reads its file, so the site costs no memory and no time at startup.
 */
export async function answerFromManual(
  { folder, hasSearch }: ManualSite,
  path: string,
  request: IncomingHttpHeaders,
): Promise<ManualAnswer | undefined> {
  const name = path === '' || path.endsWith('/') ? `${path}index.html` : path
  const file = NAME.test(name) ? await statIfPresent(join(folder, name)) : undefined
  if (file === undefined) return undefined
  // A folder's page has relative links, which work only after a slash.
  if (file.isDirectory()) return { status: 302, headers: { location: `${posix.basename(name)}/` } }
  const type = contentType(name, hasSearch)
  if (type === undefined) return undefined

  // npm gives all files of a package the same modification time, but not the same time of change.
  const etag = `W/"${file.size}-${file.ctimeMs}"`
  const headers = {
    'content-type': type,
    'content-security-policy': contentPolicy(name, hasSearch),
    'cross-origin-opener-policy': 'same-origin',
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
    'cache-control': 'no-cache',
    vary: 'accept-encoding',
    etag,
  }
  if (request['if-none-match'] === etag) return { status: 304, headers }
  let body = await readFile(join(folder, name))
  // The policy would block the page's script, and the browser would report that as an error.
  if (!hasSearch && name.endsWith('.html'))
    body = Buffer.from(body.toString().replaceAll(SCRIPT_ELEMENT, ''))
  const shouldCompress =
    type.startsWith('text/') && /\bgzip\b/.test(request['accept-encoding'] ?? '')
  if (!shouldCompress) return { status: 200, headers, body }
  const compressed = await promisify(gzip)(body)
  return { status: 200, headers: { ...headers, 'content-encoding': 'gzip' }, body: compressed }
}

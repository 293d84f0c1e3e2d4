/** Serves the built portal from memory, compressed, under a strict content security policy. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { extname, join, relative } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { MemberAddress } from '../../institution/core/address-book.ts'
import { PORTAL_FOLDER } from '../../host/portal-build.ts'
import { invalidConfig } from '../config/config.ts'
import { institutionsOf } from '../core/addresses.ts'
import type { GatewayContext } from '../core/context.ts'
import { viewerPolicy } from './viewer-policy.ts'
import { pageLanguage } from './language.ts'

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.txt': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.webmanifest': 'application/manifest+json',
}

/**
 * Builds the portal's content security policy. Scripts and styles come from this origin alone. Only
 * members' nodes and portals can be called.
 */
export function contentPolicy(institutions: readonly MemberAddress[]): string {
  const others = institutions.flatMap(({ node, portal }) => [
    node,
    node.replace(/^http/, 'ws'),
    ...(portal === undefined ? [] : [portal]),
  ])
  return [
    "default-src 'none'",
    "script-src 'self' 'wasm-unsafe-eval'",
    "style-src 'self'",
    "img-src 'self' blob:",
    "manifest-src 'self'",
    `connect-src ${["'self'", ...others].join(' ')}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ')
}

/** Reads a page's translations by language. The Spanish of `index.html` is `index.html.es`. */
function readTranslations(page: string): Map<string, Buffer> {
  const files = readdirSync(PORTAL_FOLDER).filter((name) => name.startsWith(`${page}.`))
  return new Map(
    files.map((name) => [extname(name).slice(1), readFileSync(join(PORTAL_FOLDER, name))]),
  )
}

type Send = (request: FastifyRequest, reply: FastifyReply) => FastifyReply

function securityHeaders(context: GatewayContext, name: string): Record<string, string> {
  // A browser refuses a sandboxed page that has an opener policy, so the viewer gets none.
  if (name === 'viewer.html')
    return { 'content-security-policy': viewerPolicy(context.config.portal!.url) }
  return {
    'content-security-policy': contentPolicy(institutionsOf(context)),
    'cross-origin-opener-policy': 'same-origin',
  }
}

/** Reads a file now, so that a later build does not mix two versions, and returns its handler. */
function loadFile(context: GatewayContext, name: string, type: string): Send {
  const plain = readFileSync(join(PORTAL_FOLDER, name))
  const translations = name.endsWith('.html') ? readTranslations(name) : undefined
  const isAsset = name.startsWith('assets/')
  let compressed: Buffer | undefined
  return (request, reply) => {
    reply.type(type).headers(securityHeaders(context, name))
    // To the sandboxed viewer, its own scripts are of another origin, so any origin may load them.
    if (isAsset) reply.header('access-control-allow-origin', '*')
    // The names of assets hold a hash of their content, so they can be cached for good.
    reply.header('cache-control', isAsset ? 'max-age=31536000, immutable' : 'no-cache')
    reply.header('vary', 'accept-encoding')
    if (translations !== undefined) {
      const { language, cookie } = pageLanguage(request.headers, ['en', ...translations.keys()])
      reply.header('vary', 'accept-encoding, accept-language, cookie')
      if (cookie !== undefined) reply.header('set-cookie', cookie)
      if (translations.has(language)) return reply.send(translations.get(language))
    }
    if (!/\bgzip\b/.test(String(request.headers['accept-encoding']))) return reply.send(plain)
    compressed ??= gzipSync(plain)
    return reply.header('content-encoding', 'gzip').send(compressed)
  }
}

export function servePages(app: FastifyInstance, context: GatewayContext): void {
  if (!existsSync(join(PORTAL_FOLDER, 'index.html')))
    throw invalidConfig('portal', 'needs the built portal; run `npm run build`')
  // There are hundreds of assets, and Fastify compiles a function for each route that it adds, so
  // they share one route.
  const assets = new Map<string, Send>()
  app.get<{ Params: { '*': string } }>('/assets/*', (request, reply) => {
    const send = assets.get(`assets/${request.params['*']}`)
    return send === undefined ? reply.callNotFound() : send(request, reply)
  })
  for (const entry of readdirSync(PORTAL_FOLDER, { recursive: true, withFileTypes: true })) {
    const type = TYPES[extname(entry.name)]
    if (type === undefined) continue
    const name = relative(PORTAL_FOLDER, join(entry.parentPath, entry.name))
    const send = loadFile(context, name, type)
    if (name.startsWith('assets/')) assets.set(name, send)
    else app.get(name === 'index.html' ? '/' : `/${name}`, send)
  }
}

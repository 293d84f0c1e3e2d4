/** Opens a SMART Health Link of any maker. The link and its server are not trusted. */
import { decode } from 'jose/base64url'
import { SteleError } from '../../primitives/error.ts'
import { clientError } from '../errors.ts'
import { objectOf, textOf, type Json } from '../../clinical/json.ts'
import { linkError } from './errors.ts'
import { HEALTH_LINK_LIMITS } from './types.ts'

export interface HealthLinkPayload {
  readonly url: string
  readonly key: string
  readonly label: string
  readonly needsPasscode: boolean
  /** The URL leads to the file itself, without a manifest. */
  readonly isDirect: boolean
}

const FILES_MAX = 20
const TIMEOUT_MS = 120_000
const LOOPBACK = /^(?:localhost|127\.0\.0\.1)$/

/** Empty for a text that is no JSON object. */
function parsed(text: string): Json {
  try {
    return objectOf(JSON.parse(text))
  } catch (error) {
    if (error instanceof SyntaxError) return {}
    throw error
  }
}

function isSecure(url: string, allowsLoopback: boolean): boolean {
  if (!URL.canParse(url)) return false
  const { protocol, hostname } = new URL(url)
  return (
    protocol === 'https:' || (allowsLoopback && protocol === 'http:' && LOOPBACK.test(hostname))
  )
}

/** With or without a viewer's address in front, and also if a mail program has broken the line. */
export function parseHealthLink(text: string): HealthLinkPayload {
  const [, body = ''] = /shlink(?::|%3A)(?:\/|%2F)+([\w-]+)/i.exec(text.replaceAll(/\s/g, '')) ?? []
  const json = body.length % 4 === 1 ? {} : parsed(new TextDecoder().decode(decode(body)))
  if (typeof json['v'] === 'number' && json['v'] > 1) throw linkError('HEALTH_LINK_TOO_NEW')
  const url = textOf(json['url'])
  const key = textOf(json['key'])
  const flag = textOf(json['flag'])
  if (!isSecure(url, true) || !/^[\w-]{43}=?$/.test(key)) throw linkError('HEALTH_LINK_INVALID')
  const label = textOf(json['label']).slice(0, 80)
  return { url, key, label, needsPasscode: flag.includes('P'), isDirect: flag.includes('U') }
}

/** Decrypts one file of the link, such as a local copy. */
export async function decryptHealthFile(
  { key }: HealthLinkPayload,
  file: string,
): Promise<Uint8Array> {
  const { compactDecrypt } = await import('jose/jwe/compact/decrypt')
  const { plaintext } = await compactDecrypt(file.replaceAll(/\s/g, ''), decode(key), {
    keyManagementAlgorithms: ['dir'],
    contentEncryptionAlgorithms: ['A256GCM'],
    maxDecompressedLength: HEALTH_LINK_LIMITS.readBytesMax,
  }).catch((cause: unknown) => Promise.reject(linkError('HEALTH_LINK_UNREADABLE', { cause })))
  return plaintext
}

async function boundedText({ body }: Response): Promise<string> {
  let room: number = HEALTH_LINK_LIMITS.readBytesMax
  const reader = body?.getReader()
  const decoder = new TextDecoder()
  const parts = ['']
  for (let next = await reader?.read(); next?.value; next = await reader!.read()) {
    if ((room -= next.value.length) < 0) {
      await reader!.cancel()
      throw linkError('HEALTH_LINK_UNREADABLE')
    }
    parts.push(decoder.decode(next.value, { stream: true }))
  }
  return parts.join('')
}

async function ask(url: string, request: RequestInit = {}): Promise<string> {
  const unreachable = (cause: unknown): never => {
    if (cause instanceof SteleError) throw cause
    throw clientError('CLIENT_UNREACHABLE', { retryable: true, cause })
  }
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const response = await fetch(url, { ...request, credentials: 'omit', signal }).catch(unreachable)
  const { ok, status } = response
  const text = await boundedText(response).catch(unreachable)
  if (status === 401) {
    const { remainingAttempts } = parsed(text)
    throw linkError('HEALTH_LINK_PASSCODE', { details: { remainingAttempts } })
  }
  if (status === 404 || status === 410) throw linkError('HEALTH_LINK_ENDED')
  if (status === 429)
    throw new SteleError({
      code: 'GATEWAY_RATE_LIMITED',
      message: 'too many requests',
      retryable: true,
    })
  return ok ? text : unreachable(status)
}

/** The decrypted files. It calls whatever host the link names, so a server should check `url` first. */
export async function openHealthLink(
  link: HealthLinkPayload,
  { recipient, passcode }: { readonly recipient: string; readonly passcode?: string },
): Promise<Uint8Array[]> {
  const url = new URL(link.url)
  if (link.isDirect) {
    url.searchParams.set('recipient', recipient)
    return [await decryptHealthFile(link, await ask(url.href))]
  }
  const body = JSON.stringify({ recipient, ...(link.needsPasscode && { passcode }) })
  const headers = { 'content-type': 'application/json' }
  const { files, status } = parsed(await ask(url.href, { method: 'POST', headers, body }))
  if (status === 'no-longer-valid') throw linkError('HEALTH_LINK_ENDED')
  if (!Array.isArray(files) || files.length > FILES_MAX) throw linkError('HEALTH_LINK_UNREADABLE')
  const contents: Uint8Array[] = []
  for (const file of files.map(objectOf)) {
    const embedded = textOf(file['embedded'])
    const location = textOf(file['location'])
    if (!embedded && !isSecure(location, url.protocol === 'http:'))
      throw linkError('HEALTH_LINK_UNREADABLE')
    contents.push(await decryptHealthFile(link, embedded || (await ask(location))))
  }
  return contents
}

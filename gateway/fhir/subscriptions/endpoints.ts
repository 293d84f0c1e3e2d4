/** Checks a subscription's endpoint against its client's allow-list, and the headers for it. */
import { invalidConfig } from '../../config/config.ts'
import type { GatewayContext } from '../../core/context.ts'
import { isLoopback } from '../../core/listener.ts'
import { Refusal } from '../../core/refusal.ts'

const ANY_LOOPBACK = 'loopback'
const URL_LENGTH_MAX = 2048
const HEADERS_MAX = 16
/** `Name: value`, with an HTTP token as the name and printable ASCII as the value. */
const HEADER = /^([\w!#$%&'*+.^`|~-]{1,100}):[ \t]*([!-~][ -~]{0,4095})$/
/** The headers that would change where a request goes, or how it is read. */
const RESERVED_HEADERS =
  /^(?:host|connection|keep-alive|upgrade|expect|te|trailer|transfer-encoding|forwarded|(?:content|proxy|sec|x-forwarded|x-http|x-method|x-original|x-rewrite)-.*)$/i

export const invalidSubscription = (message: string): Refusal =>
  new Refusal(422, 'SUBSCRIPTION_INVALID', message)

/**
 * Parses a URL. Returns undefined unless it is https or on loopback, and has no credentials or
 * fragment.
 */
function parseSafeUrl(text: string): URL | undefined {
  const url = text.length > URL_LENGTH_MAX || text.includes('#') ? null : URL.parse(text)
  if (url === null || url.username !== '' || url.password !== '') return undefined
  // Refuse an escaped `/`, `\`, `.` or `%`, and `..;`. A receiver that decodes these before it
  // routes could be led out of the allowed prefix.
  if (/%(?:2f|5c|2e|25)|\.\.;/i.test(url.pathname)) return undefined
  const isSafe = url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback(url.hostname))
  return isSafe ? url : undefined
}

/** Throws `CONFIG_INVALID` if a client's allow-list has an unsafe entry. */
export function requireSafeAllowLists({ config, isDevelopment }: GatewayContext): void {
  for (const [at, { endpoints }] of config.clients.entries()) {
    for (const entry of endpoints) {
      // The word `loopback` is only for development. Any other entry must be a safe URL without a
      // query.
      const isValid = entry === ANY_LOOPBACK ? isDevelopment : parseSafeUrl(entry)?.search === ''
      if (isValid) continue
      throw invalidConfig(
        `clients.${at}.endpoints`,
        entry === ANY_LOOPBACK
          ? 'may hold `loopback` only on a development network'
          : 'must be https or loopback URLs, without credentials, query or fragment',
      )
    }
  }
}

/**
 * Returns the endpoint's URL if an entry of the list is a prefix of it, in whole path segments.
 * Throws `SUBSCRIPTION_ENDPOINT_REFUSED` otherwise.
 */
export function allowedEndpoint(endpoint: string, allowList: readonly string[]): URL {
  const refuse = (rule: string): Refusal =>
    new Refusal(422, 'SUBSCRIPTION_ENDPOINT_REFUSED', `channel.endpoint ${rule}`)
  const url = parseSafeUrl(endpoint)
  if (url === undefined)
    throw refuse('must be an https or loopback URL without credentials, fragment or escaped / . %')
  const allows = (entry: string): boolean => {
    if (entry === ANY_LOOPBACK) return isLoopback(url.hostname)
    const { origin, pathname } = new URL(entry)
    return origin === url.origin && `${url.pathname}/`.startsWith(pathname.replace(/\/?$/, '/'))
  }
  if (!allowList.some(allows))
    throw refuse("is not among this client's endpoints in the gateway's configuration")
  return url
}

/** Parses `channel.header` into the pairs that `Headers` takes. Throws `SUBSCRIPTION_INVALID`. */
export function headersOf(lines: readonly string[]): [string, string][] {
  if (lines.length > HEADERS_MAX)
    throw invalidSubscription(`channel.header may have at most ${HEADERS_MAX} items`)
  return lines.map((line, at) => {
    const [, name, value] = HEADER.exec(line) ?? []
    if (name === undefined || value === undefined)
      throw invalidSubscription(`channel.header[${at}] must be "Name: value" in printable ASCII`)
    if (RESERVED_HEADERS.test(name)) throw invalidSubscription(`channel.header may not set ${name}`)
    return [name, value]
  })
}

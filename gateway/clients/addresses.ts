/** The rules for a client's addresses, in the configuration file and at registration. */
import type { FhirClientSettings } from '../../client/portal/clients.ts'
import { isLoopback } from '../core/listener.ts'

/** A browser handles these itself, so no native application can own one. */
const BROWSER_SCHEME =
  /^(?:https?|wss?|ftp|file|filesystem|data|blob|about|javascript|vbscript|view-source|intent|mailto|tel|sms):$/

/**
 * Parses a URL, unless it has credentials, a fragment, a wildcard, or what parsers disagree about.
 */
export function plainUrl(text: string): URL | undefined {
  const isPrintableUrl = /^[a-z][a-z\d+.-]*:\/[!-~]*$/i.test(text)
  if (!isPrintableUrl || /[#*\\]/.test(text)) return undefined
  const url = URL.parse(text)
  if (!url || url.username !== '' || url.password !== '') return undefined
  const lacksHost = /^https?:(?!\/\/[^/])/i.test(text)
  return lacksHost ? undefined : url
}

export const isSecure = (url: URL | undefined): boolean =>
  url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname))

const isRedirect = (url: URL | undefined): boolean =>
  url !== undefined && (isSecure(url) || !BROWSER_SCHEME.test(url.protocol))

/** Whether the text is an allowed origin. That includes a web view's `capacitor://localhost`. */
function isOrigin(text: string): boolean {
  const url = plainUrl(text)
  return isRedirect(url) && url!.host !== '' && text === `${url!.protocol}//${url!.host}`
}

/** Returns the first field that is not allowed and the rule that it breaks, if there is one. */
export function settingsFault(
  settings: FhirClientSettings,
): { readonly field: string; readonly rule: string } | undefined {
  const { redirectUris = [], launchUrl, origins = [], keys, secretDigest } = settings
  const plain = 'without credentials, a fragment or a wildcard'
  if (!redirectUris.map(plainUrl).every(isRedirect)) {
    const rule = `must be https or loopback URLs, or use an application's own scheme, ${plain}`
    return { field: 'redirectUris', rule }
  }
  if (launchUrl !== undefined && !isSecure(plainUrl(launchUrl)))
    return { field: 'launchUrl', rule: `must be an https or loopback URL, ${plain}` }
  if (launchUrl !== undefined && redirectUris.length === 0)
    return { field: 'launchUrl', rule: 'needs a redirect address too' }
  if (!origins.every(isOrigin)) {
    const rule =
      'must be https or loopback origins such as https://app.example, without a path or /'
    return { field: 'origins', rule }
  }
  if (keys !== undefined && secretDigest !== undefined)
    return { field: 'keys', rule: 'cannot be combined with a secret' }
  return undefined
}

/** Chooses the language of a page: the reader's own choice, or else the browser's. */
import type { IncomingHttpHeaders } from 'node:http'

export function pageLanguage(
  headers: IncomingHttpHeaders,
  offered: readonly string[],
): { language: string; cookie?: string } {
  const chosen = /(?:^|; )stele-language=(\w+)/.exec(headers.cookie ?? '')?.[1] ?? ''
  // Set again, because Safari drops a script's cookie after a week.
  if (offered.includes(chosen))
    return { language: chosen, cookie: `stele-language=${chosen}; Max-Age=31536000; SameSite=Lax` }
  const [best] = (headers['accept-language'] ?? '')
    .toLowerCase()
    .split(',')
    .map((each) => ({ tag: /[a-z]+/.exec(each)?.[0] ?? '', q: Number(each.split('q=')[1] ?? 1) }))
    .filter(({ tag, q }) => q > 0 && offered.includes(tag))
    .sort((a, b) => b.q - a.q)
  return { language: best?.tag ?? 'en' }
}

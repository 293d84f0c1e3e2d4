/** Fetches an address that somebody typed, without letting it reach the institution's own network. */
import { lookup } from 'node:dns'
import https from 'node:https'
import { BlockList, isIP, type LookupFunction } from 'node:net'
import { Readable } from 'node:stream'

const TUNNEL_MS_MAX = 10_000

export class NotPublic extends Error {}

function subnets(family: 'ipv4' | 'ipv6', text: string): BlockList {
  const list = new BlockList()
  for (const [address, bits] of text.split(/\s+/).map((each) => each.split('/')))
    list.addSubnet(address!, Number(bits), family)
  return list
}

/** The special-purpose ranges, multicast, and the address of Azure's host services. */
const SPECIAL_V4 = subnets(
  'ipv4',
  `0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 169.254.0.0/16 172.16.0.0/12
   192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24
   203.0.113.0/24 224.0.0.0/3`,
)
/** All but global unicast, and the parts of it that are reserved or embed an IPv4 address. */
const SPECIAL_V6 = subnets(
  'ipv6',
  '::/3 4000::/2 8000::/1 2001::/23 2001:db8::/32 2002::/16 3fff::/20',
)

export function isPublicAddress(address: string): boolean {
  if (isIP(address) === 4) return !SPECIAL_V4.check(address, 'ipv4')
  return isIP(address) === 6 && !address.includes('%') && !SPECIAL_V6.check(address, 'ipv6')
}

/** Whether the URL is https and has no private IP address. It does not resolve a host name. */
export function mayBePublic({ protocol, hostname }: URL): boolean {
  const host = hostname.replace(/^\[|\]$/g, '')
  return protocol === 'https:' && (isIP(host) === 0 || isPublicAddress(host))
}

const notPublic = (): Error => new NotPublic('the address is not public')

/**
 * Resolves a name, and fails unless all its addresses are public. The socket connects to the
 * addresses that were checked, so a second DNS answer changes nothing.
 */
const publicLookup: LookupFunction = (host, options, done) =>
  lookup(host, { ...options, all: true }, (error, found) => {
    if (error || !found.every(({ address }) => isPublicAddress(address)))
      done(error ?? notPublic(), [])
    else if (options.all === true) done(null, found)
    else done(null, found[0]!.address, found[0]!.family)
  })

/**
 * Returns the process's proxy settings, or undefined for a direct connection. It reads `NO_PROXY` as
 * `fetch` does, because an `https.Agent` neither splits it at blanks nor includes a name's subdomains.
 */
function proxySettingsFor({ hostname, port }: URL): https.AgentOptions['proxyEnv'] {
  const { proxyEnv } = https.globalAgent.options
  const list = proxyEnv?.no_proxy ?? proxyEnv?.NO_PROXY ?? ''
  const entries = list.toLowerCase().match(/[^,\s]+/g) ?? []
  // `example.org`, `.example.org` and `*.example.org` all become the suffix `.example.org`.
  const suffixes = entries.map((entry) => entry.replace(/^(?:\*?\.)?/, '.'))
  const names = [`.${hostname}`, `.${hostname}:${port || 443}`]
  const isDirect = suffixes.some((suffix) => names.some((name) => name.endsWith(suffix)))
  return isDirect ? undefined : proxyEnv
}

/** A GET that follows no redirect, and fails as `fetch` does. */
export function fetchPublic(
  url: URL,
  { headers, signal }: { headers: Record<string, string>; signal: AbortSignal },
): Promise<Pick<Response, 'status' | 'headers' | 'body'>> {
  return new Promise((resolve, reject) => {
    const fail = (cause: Error): void =>
      reject(signal.aborted ? signal.reason : new TypeError('fetch failed', { cause }))
    if (!mayBePublic(url)) return fail(notPublic())
    const proxyEnv = proxySettingsFor(url)
    const send = (): void => {
      // A request's own signal does not reach a tunnel that is still being opened, so the agent
      // gets it too.
      const settings = { proxyEnv, signal, timeout: TUNNEL_MS_MAX, lookup: publicLookup }
      const options = { headers: { ...headers, 'user-agent': 'stele' }, signal }
      https
        .get(url, { ...options, agent: new https.Agent(settings) }, (response) =>
          resolve({
            status: response.statusCode!,
            headers: new Headers(response.headers as Record<string, string>),
            body: Readable.toWeb(response) as Response['body'],
          }),
        )
        .on('error', fail)
        // An answer that switches protocols gives neither a response nor an error, so a close
        // before either counts as a failure.
        .on('close', () => fail(new Error('the connection closed')))
    }
    if (proxyEnv === undefined) return send()
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
    // A proxy resolves the name itself, and a machine behind one often knows only internal names.
    // So a name that does not resolve here is left to the proxy's own rules (ADR 0128).
    new Promise((settle) => publicLookup(url.hostname, {}, settle))
      .then((error) => (error instanceof NotPublic ? fail(error) : send()))
      .catch(fail)
  })
}

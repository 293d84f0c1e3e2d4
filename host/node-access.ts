/** How a program under Node reaches a node: a private authority, a client certificate, a token. */
import nodeTls from 'node:tls'
import { defaultFetchAgent } from '../primitives/platform/fetch-agent.ts'
import { onReload } from './reload.ts'
import { describe, invalidTls, readCertificates, readKeySeries, type Pem } from './tls.ts'
import { readToken } from './token.ts'

/** Paths of files. */
export interface NodeAccess {
  readonly ca?: string | undefined
  /** Further authorities, as PEM texts instead of paths. */
  readonly authorities?: readonly string[]
  readonly certificate?: string | undefined
  readonly key?: string | undefined
  readonly statusTokenFile?: string | undefined
}

/** Options for the SDK's `http` and `webSocket`. */
export interface ConnectionOptions {
  readonly fetch: typeof fetch
  readonly WebSocket: typeof WebSocket
}

/** An undici agent. The DOM's types do not know the options that Node adds. */
type Dispatcher = object

/** Reads the files at once. Throws `TLS_INVALID` or `TOKEN_INVALID`. */
export function connectionOptions(access: NodeAccess): ConnectionOptions {
  return connector(access)(access.statusTokenFile)
}

/** For several nodes that share the certificates, but not the token. */
export function connector(tls: NodeAccess): (statusTokenFile?: string) => ConnectionOptions {
  const current = tlsFor(tls)
  const dispatch = (): { dispatcher?: Dispatcher } => {
    const dispatcher = current()?.dispatcher
    return dispatcher === undefined ? {} : { dispatcher }
  }
  return (file) => {
    const token: [string, string][] =
      file === undefined ? [] : [['authorization', `Bearer ${readToken(file)}`]]
    const send: typeof fetch = (input, init) => {
      const headers =
        token.length === 0 ? {} : { headers: [...new Headers(init?.headers), ...token] }
      return fetch(input, { ...init, ...headers, ...dispatch() } as RequestInit)
    }
    const settings = (): object => ({
      headers: Object.fromEntries(token),
      secureContext: current()?.secureContext,
    })
    return {
      // With the settings, the SDK can use `node:http` instead (client/transports/exchange-native.ts).
      fetch: Object.assign(send, { [Symbol.for('stele.connection')]: settings }),
      WebSocket: class extends WebSocket {
        constructor(url: string | URL) {
          super(url, { headers: token, ...dispatch() } as never)
        }
      },
    }
  }
}

interface LoadedTls {
  readonly secureContext: nodeTls.SecureContext
  readonly dispatcher: Dispatcher
  /** For the log. */
  readonly fields: object
}

function tlsFor({
  ca,
  authorities = [],
  certificate,
  key,
}: NodeAccess): () => LoadedTls | undefined {
  if ((certificate === undefined) !== (key === undefined))
    throw invalidTls('a client certificate and its key must both be given', { certificate, key })
  if (ca === undefined && certificate === undefined && authorities.length === 0)
    return () => undefined
  const load = (): (() => LoadedTls) => {
    const own = ca === undefined ? authorities : [readCertificates(ca), ...authorities]
    const trust = own.length > 0 && { ca: [...nodeTls.getCACertificates(), ...own] }
    const build = (pair?: Pem): LoadedTls => {
      const secureContext = nodeTls.createSecureContext({ ...pair, ...trust })
      return {
        secureContext,
        dispatcher: newAgent({ secureContext }),
        fields: pair ? describe(pair) : {},
      }
    }
    if (certificate === undefined) {
      const anonymous = build()
      return () => anonymous
    }
    const client = readKeySeries(certificate, key!)
    return client.series.follow((cert) => build({ cert, key: client.key }))
  }
  let current = load()
  // The old agent finishes its requests, and its connections close once they are idle.
  onReload('rpcTls', () => {
    current = load()
    return current().fields
  })
  return () => current()
}

/**
 * Node's `fetch` and `WebSocket` take TLS settings only through an undici agent, whose class Node
 * does not export. So the class is taken from the default agent.
 */
function newAgent(connect: object): Dispatcher {
  void new Headers() // Loads undici.
  const shared = defaultFetchAgent()
  if (!(shared instanceof Object) || !/^(EnvHttpProxy)?Agent$/.test(shared.constructor.name))
    throw invalidTls('the default agent of `fetch` was replaced; pass a `fetch` of your own', {})
  // Through a proxy, undici ignores `connect` and takes the server's settings from `requestTls`.
  const options = { connect, requestTls: connect }
  return new (shared.constructor as new (options: object) => Dispatcher)(options)
}

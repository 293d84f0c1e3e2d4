/** The RPC settings of a newly generated configuration: beyond loopback, status needs a token. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

interface Address {
  readonly host: string
  readonly port: number
}

export interface RpcSettings {
  /** `rpc` of the node's configuration. */
  readonly listener: Address & { readonly tls?: object }
  /** `rpc` of the custodian's configuration. */
  readonly url: string
  /** For both files. */
  readonly token: { readonly statusTokenFile?: string }
}

const isLoopback = (host: string): boolean => /^(?:localhost|::1|127(?:\.\d{1,3}){3})$/.test(host)

/** With `name`, the node serves TLS under it. Writes the token into `folder` if one is needed. */
export function rpcSettings(folder: string, { host, port }: Address, name?: string): RpcSettings {
  const plain = { listener: { host, port }, url: `http://${host}:${port}` }
  if (name === undefined && isLoopback(host)) return { ...plain, token: {} }
  const token = { statusTokenFile: 'status-token' }
  const secret = `${randomBytes(32).toString('hex')}\n`
  writeFileSync(join(folder, token.statusTokenFile), secret, { mode: 0o600, flag: 'wx' })
  if (name === undefined) return { ...plain, token }
  mkdirSync(join(folder, 'tls'), { recursive: true, mode: 0o700 })
  const tls = { certificate: 'tls/chain.pem', key: 'tls/key.pem' }
  const listener = { host: isLoopback(name) ? name : '0.0.0.0', port, tls }
  return { listener, url: `https://${name}:${port}`, token }
}

/** Asks the institution's running processes. No answer is a result, not an error. */
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { nodeTransports, tlsFromEnvironment } from '../../../institution/core/node-transports.ts'
import { readCertificates, readKeyPair } from '../../../host/tls.ts'
import { readToken } from '../../../host/token.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { RpcClusterStatus } from '../../../primitives/rpc-types.ts'
import type { Site } from './site.ts'

export const ASK_MS = 10_000

/** `reason` is an error code or an HTTP status. */
export type Answer<T> = { readonly value: T } | { readonly value?: never; readonly reason: string }

export interface Listener {
  readonly host: string
  readonly port: number
  /** An absolute path. */
  readonly tls?: { readonly certificate: string } | undefined
}

export const attempt = <T>(work: () => Promise<T>): Promise<Answer<T>> =>
  work().then(
    (value) => ({ value }),
    (error: unknown) => ({ reason: errorCode(error) ?? (error as Error).message }),
  )

/** Trusts the configured certificate itself, whose names rarely include this machine's address. */
function tlsOptions(certificatePath: string, { custodian }: Site): object {
  const { certificate, key } = custodian?.rpcTls ?? tlsFromEnvironment()
  return {
    ca: readCertificates(certificatePath),
    allowPartialTrustChain: true,
    checkServerIdentity: () => undefined,
    ...(certificate !== undefined && key !== undefined && readKeyPair(certificate, key)),
  }
}

/** A request to a listener on this machine. */
export async function askLocal(
  site: Site,
  { host, port, tls }: Listener,
  path: string,
  { tokenFile, body }: { readonly tokenFile?: string | undefined; readonly body?: string } = {},
): Promise<{ readonly status: number; readonly body: string }> {
  const options = {
    host: host === '0.0.0.0' ? '127.0.0.1' : host === '::' ? '::1' : host,
    port,
    path,
    agent: false,
    method: body === undefined ? 'GET' : 'POST',
    signal: AbortSignal.timeout(ASK_MS),
    headers: {
      host: 'localhost',
      'content-type': 'application/json',
      ...(tokenFile !== undefined && { authorization: `Bearer ${readToken(tokenFile)}` }),
    },
    ...(tls && tlsOptions(tls.certificate, site)),
  }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    ;(tls ? httpsRequest : httpRequest)(options, resolve).on('error', reject).end(body)
  })
  return { status: response.statusCode ?? 0, body: await text(response) }
}

/** The node's metrics that have no labels. */
export function askMetrics(site: Site): Promise<Answer<ReadonlyMap<string, number>>> {
  return attempt(async () => {
    if (site.node === undefined) throw new Error('no node is configured here')
    const tokenFile = site.node.statusTokenFile
    const { status, body } = await askLocal(site, site.node.admin, '/metrics', { tokenFile })
    if (status !== 200) throw new Error(`HTTP ${status}`)
    const samples = [...body.matchAll(/^stele_(\w+) (\S+)$/gm)]
    return new Map(samples.map(([, name, value]) => [name!, Number(value)]))
  })
}

/**
 * The gateway's metrics that have no labels. There are none if it does not answer, which the check
 * of the processes reports.
 */
export async function askGatewayMetrics(site: Site): Promise<ReadonlyMap<string, number>> {
  if (site.gateway?.admin === undefined) return new Map()
  const { admin, file } = site.gateway
  const tls = admin.tls && { certificate: file(admin.tls.certificate) }
  const token = { tokenFile: site.custodian?.statusTokenFile }
  const { value } = await attempt(() => askLocal(site, { ...admin, tls }, '/metrics', token))
  const samples = [...(value?.body ?? '').matchAll(/^stele_gateway_(\w+) (\S+)$/gm)]
  return new Map(samples.map(([, name, sample]) => [name!, Number(sample)]))
}

export function askCluster(site: Site): Promise<Answer<RpcClusterStatus>> {
  const { node, custodian } = site
  const method = 'cluster_status'
  return attempt(async () => {
    if (node === undefined) {
      if (custodian === undefined) throw new Error('no node is configured here')
      const [transport] = nodeTransports([custodian.rpc], custodian)
      const once = { timeoutMs: ASK_MS, retries: 0 }
      return (await transport!.request(method, {}, once)) as RpcClusterStatus
    }
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params: {} })
    const answer = await askLocal(site, node.rpc, '/rpc', { tokenFile: node.statusTokenFile, body })
    const { result, error } = JSON.parse(answer.body) as {
      result?: RpcClusterStatus
      error?: { data?: { code?: string } }
    }
    if (result === undefined) throw new Error(error?.data?.code ?? `HTTP ${answer.status}`)
    return result
  })
}

import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import type { RequestOptions, Transport } from '../../client/transports/transport.ts'
import { nodeTransports } from '../../institution/core/node-transports.ts'
import type { RpcMethod, RpcParams, RpcResult } from '../../primitives/rpc-types.ts'
import { contextOptions, RPC_VARIABLE } from './contexts/context-options.ts'

export const DEFAULT_RPC = 'http://127.0.0.1:8545'

/** Adds `--rpc URL` to a command that talks to a node; `connect` takes its value. */
export function withRpcOption(command: Command): Command {
  return contextOptions(command, { nodes: 'one' }).option('--rpc <url>', `URL of a node (default: ${RPC_VARIABLE}, the context's first node, or ${DEFAULT_RPC})`, urlOf)
}

export function urlOf(value: string): string {
  if (!URL.canParse(value) || !/^https?:$/.test(new URL(value).protocol)) throw new InvalidArgumentError('Expected a URL such as http://127.0.0.1:8545.')
  return value
}

export interface NodeConnection {
  readonly url: string
  call<M extends RpcMethod>(method: M, params: RpcParams<M>, options?: RequestOptions): Promise<RpcResult<M>>
}

/** A node over HTTP. A command answers soon, so a node that is down is told after about a second, not after an election's time. `foreign`: the certificates for another member's node, which gets no token. */
export function connect(rpc: string | undefined, foreign?: Parameters<typeof nodeTransports>[1]): NodeConnection & { readonly transport: Transport } {
  const url = rpc ?? process.env[RPC_VARIABLE] ?? DEFAULT_RPC
  const transport = nodeTransports([url], foreign && { ...foreign, statusTokenFile: null }, { retry: { retries: 3, firstDelayMs: 100, delayMsMax: 500 } })[0]!
  return { url, transport, call: (method, params, options) => transport.request(method, params, options) as Promise<RpcResult<typeof method>> }
}

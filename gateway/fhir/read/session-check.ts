/**
 * Asks the institution's own node about one caller's read session on one chart.
 *
 * A read session is the gateway's cache of what the caller has opened (read-sessions.ts). The RPC
 * calls it `visit`, and `seen` counts the changes that it has applied.
 */
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { RpcParams, RpcVisitState } from '../../../primitives/rpc-types.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OwnNode } from '../../core/own-node.ts'
import type { ReadSession } from './read-sessions.ts'

export interface ChartParts {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly subject: Uint8Array
}

export type SessionQuestion = Omit<
  RpcParams<'visit_check'>,
  'reader' | 'subject' | 'purpose' | 'auth'
>

/**
 * Lets the node answer from its local state. That is safe after a request's first, linearizable
 * check: the state only advances, and a node that has restarted no longer knows the read session.
 */
export const WITHOUT_QUORUM = { minHeight: 0 } as const

/** The result of a request's first check of a chart. */
export interface Checked {
  /** Whether the chart is so large that it is divided into volumes. */
  readonly isDivided: boolean
  readonly session: ReadSession | undefined
  /** The records in format 1, if the node listed them. */
  readonly older: RpcVisitState['older'] | undefined
  /** The revision of the chart's log. A node of an earlier release does not report it. */
  readonly revision?: number | undefined
  /** The patient's merged accounts. Undefined if the own node did not answer. */
  readonly accounts: readonly string[] | undefined
}

/** Builds the result from the node's answer. `state` is undefined if the node gave none. */
export const checkedFrom = (
  state: RpcVisitState | undefined,
  session: ReadSession | undefined,
  subject: string,
): Checked => ({
  session,
  isDivided: state?.divided === true,
  revision: state?.revision,
  // Without a read session, a consent may begin between this answer and the ledger's decision. So
  // the node's list is then not used.
  older: state?.visit ? state.older : undefined,
  // The node leaves out `merged` if there is only this account.
  accounts: state && (state.merged ?? [subject]),
})

/** Sends `visit_check`. Undefined if the node is down, or too old for the question. */
export function askOwnNode(
  { context, caller: { client, purpose }, subject }: ChartParts,
  question: SessionQuestion,
): Promise<RpcVisitState | undefined> {
  const params = {
    reader: toHex(client.signer().id),
    subject: toHex(subject),
    purpose,
    ...question,
  }
  return context.service(OwnNode).ask((node, options) =>
    node.callSigned('visit_check', params, options).catch((error: unknown) => {
      // An older node refuses the parameter `records`. That counts as no answer.
      if (errorCode(error) !== 'RPC_PARAMS_INVALID' || !question.records) throw error
      return undefined
    }),
  )
}

/** As `askOwnNode`, but also undefined if the read session has ended. */
export async function askInSession(
  parts: ChartParts,
  { id, seen }: ReadSession,
  question: SessionQuestion,
): Promise<RpcVisitState | undefined> {
  const state = await askOwnNode(parts, { ...question, visit: id, seen })
  return state?.visit === id ? state : undefined
}

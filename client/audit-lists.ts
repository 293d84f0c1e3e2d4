import type { RpcAuditEntry } from '../primitives/rpc-types.ts'
import { timeoutSignal } from '../primitives/async/timeout-signal.ts'
import { withTransport, type Client, type SignedOptions } from './create-client.ts'
import { collectPages } from './pages.ts'
import { unlessSilent } from './transports/silence.ts'

/** What one node lists of a subject's audit trail, by request, and the height at which it does. */
export interface AuditList {
  readonly node: Client
  readonly entries: ReadonlyMap<string, RpcAuditEntry>
  readonly height: number
  /** Lowest height of which it shows every entry; 0 when there are no older ones. */
  readonly from: number
  /** Set if the list ends because older entries were deleted. */
  readonly completeFromMs: number | undefined
}

/** Part of a trail: the newest entries at a height. */
export interface AuditPart { readonly subject: string; readonly limit: number; readonly atHeight?: number | undefined }

/** Longest wait for the list of one node where there are others, ms, unless the caller's `timeoutMs` is longer. */
const LIST_MS = 15_000

/** The lists of all nodes that give one in time, and the names of the others. When none does, the transport as a whole is asked, with all its patience; then one node is heard. */
export async function fetchAuditLists(client: Client, part: AuditPart, options: SignedOptions): Promise<{ readonly lists: readonly AuditList[]; readonly silent: readonly string[] }> {
  const nodes = client.transport.nodes().map((node) => withTransport(client, node))
  if (nodes.length > 1) {
    const signal = AbortSignal.any([timeoutSignal(Math.max(LIST_MS, options.timeoutMs ?? 0)), ...(options.signal ? [options.signal] : [])])
    const answers = await Promise.allSettled(nodes.map((node) => unlessSilent(client.transport, node.transport, fetchList(node, part, { retries: 2, ...options, signal }))))
    options.signal?.throwIfAborted()
    const lists = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
    if (lists.length > 0) return { lists, silent: nodes.filter((_, i) => answers[i]!.status === 'rejected').map(({ transport }) => transport.name) }
  }
  const list = await fetchList(client, part, options)
  // The node that answered comes first from now on.
  return { lists: [list], silent: client.transport.nodes().slice(1).map(({ name }) => name) }
}

/** Twice as many entries as are wanted, since some may be without proof as yet, and only whole blocks of them: a height is where the lists of all nodes can be cut alike. None above what was asked for, or a part would not end below the one before. */
async function fetchList(node: Client, { subject, limit, atHeight }: AuditPart, options: SignedOptions): Promise<AuditList> {
  let height = 0
  let ended = false
  let completeFromMs: number | undefined
  const ofWholeBlocks = (items: readonly RpcAuditEntry[]): number => items.filter((entry) => entry.height > items.at(-1)!.height).length
  const entries = await collectPages(async (page) => {
    const answer = await node.callSigned('access_audit', { subject, ...(atHeight !== undefined && { atHeight }), ...page }, options)
    height = answer.asOf.height
    ended = answer.nextCursor === null
    // The check keeps a node from sending what no screen can show as a date.
    if (ended && new Date(answer.completeFromMs!).getTime() > 0) completeFromMs = answer.completeFromMs
    return answer
  }, (items) => ofWholeBlocks(items) >= 2 * limit)
  const top = atHeight ?? Infinity
  const from = ended ? 0 : Math.min(entries.at(-1)!.height + 1, top)
  return { node, height, from, completeFromMs, entries: new Map(entries.filter((entry) => entry.height >= from && entry.height <= top).map((entry) => [entry.decision.request, entry])) }
}

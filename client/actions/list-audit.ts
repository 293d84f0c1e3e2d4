import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { decode, toJson } from '../../primitives/codec.ts'
import { openedEvent, type OpenedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import { decisionEvent, type DecisionEvent } from '../../primitives/calls/index.ts'
import { foundEvent } from '../../primitives/calls/search.ts'
import { errorCode } from '../../primitives/error.ts'
import { receiptBundle, type ReceiptBundle } from '../../primitives/receipt.ts'
import type { RpcAuditEntry, RpcDecision } from '../../primitives/rpc-types.ts'
import { openDetails, type AuditDetails } from '../../privacy/audit-details.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import { fetchAuditLists, type AuditList } from '../audit-lists.ts'
import { provenTimes, statedTimes, type OutageMark } from '../audit/outage-mark.ts'
import { noteTrailOpening } from '../audit/trail-opening.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { decodeEvents } from '../transaction.ts'
import { provenReceipt } from './follow-members.ts'

export interface AuditOptions extends SignedOptions {
  /** Whose trail; the signing account's own unless told. */
  readonly subject?: Uint8Array
  /** Opens the sealed details; the signing account's own unless told. */
  readonly sealKeys?: SealKeyPair
  /** Entries wanted, 200 unless told: about as many of the newest come, always all of a block. */
  readonly limit?: number
  /** The trail as it stood at this height: `next` of the part before. The newest unless told. */
  readonly atHeight?: number
}

/** What became of the sealed details of an entry. */
export type DetailsState = 'open' | 'absent' | 'not-for-us' | 'invalid'

/** One decision about the subject, permit or denial. */
export interface AuditEntry {
  readonly height: number
  /** Block time, ms; undefined where the node has pruned the block. For a read of an outage it is the true time, which is earlier. */
  readonly timeMs?: number
  /** Set for a read that was made during an outage, and reported afterwards. */
  readonly outage?: OutageMark
  readonly decision: DecisionEvent
  /** The packed entries that the decision opened, proven by `bundle` where there is one. Undefined for a record of format 1. */
  readonly opened?: OpenedEvent
  /** The node's word on an emergency or a family member's request. It adds to `opened.capacity`, which format 1 lacks. */
  readonly capacity?: RpcAuditEntry['capacity']
  /** The search that found the subject. Known only from `bundle`. */
  readonly search?: Uint8Array
  /** Proof verified offline against the client's chain; undefined while the block is not final, and where the node has pruned it: another member may still have it. */
  readonly bundle?: ReceiptBundle
  readonly details?: AuditDetails
  readonly detailsState: DetailsState
}

/** What a person should know of a node that was asked for the trail. */
export interface AuditWarning {
  /** Its transport's name: the URL. */
  readonly node: string
  /**
   * `withheld`: it left out entries that other nodes prove. `unproven`: it showed entries whose proofs do not hold, or could not be checked, or that are about somebody else; they are left out here unless another node proves them.
   * `silent`: it gave no list, so what only it would show is missing. `differs`: its list does not fit those of the others, and some of what only it shows may be missing; that blames nobody, and asking this node alone shows all it has.
   * `deleted`: it says that the members have voted to delete the entries before `completeFromMs`.
   */
  readonly kind: 'withheld' | 'unproven' | 'silent' | 'differs' | 'deleted'
  readonly completeFromMs?: number
  /** How many entries; 0 for `silent`, `differs` and `deleted`. */
  readonly count: number
}

export interface AuditTrail {
  /** The highest block first. A read of an outage stands where it was reported. */
  readonly entries: readonly AuditEntry[]
  /** Only `deleted` where the transport has one node: nothing shows then what it leaves out. */
  readonly warnings: readonly AuditWarning[]
  /** Where older entries go on: the `atHeight` that shows them. Undefined when there are none, and where no height continues all lists: then every node `differs`, and each goes on alone. */
  readonly next?: number
}

/** Entries shown at once unless told: what a node sends in one answer, however many requests somebody makes to bury others. */
const ENTRIES = 200

/**
 * The newest part of the subject's audit trail, merged from all nodes of the transport: no proof shows what a node leaves out, only another node does. Every proof is verified and compared with what the node says of the entry: one
 * that fails is a warning where other nodes gave their lists too, and else `CLIENT_PROOF_MISMATCH` or PROOF_*. Sealed details that do not match the hash on the ledger are marked `invalid`, not hidden.
 * An officer gets the list only once her reading has entered the trail.
 */
export async function listAudit(client: Client, options: AuditOptions = {}): Promise<AuditTrail> {
  const trail = await readAuditPart(client, options)
  if (options.subject !== undefined) await noteTrailOpening(client, options.subject, options)
  return trail
}

/** As `listAudit`, for a caller that has recorded the reading itself. */
export async function readAuditPart(client: Client, { subject, sealKeys, limit = ENTRIES, atHeight, ...options }: AuditOptions = {}): Promise<AuditTrail> {
  const account = client.signer(options.account)
  const of = toHex(subject ?? account.id)
  const { lists, silent } = await fetchAuditLists(client, { subject: of, limit, atHeight }, options)
  const keys = sealKeys ?? account.sealKeys
  const requests = new Set(lists.flatMap(({ entries }) => [...entries.keys()]))
  const read = await Promise.all([...requests].map((request) => readCopies(lists, { subject: of, request }, keys)))
  const entries = read.flatMap(({ entry }) => entry ?? []).sort((one, other) => other.height - one.height)
  const { from, goesOn } = cutOf(lists, entries, limit)
  const shown = read.filter(({ entry }) => entry === undefined || entry.height >= from)
  const count = (kind: 'withheld' | 'unproven'): AuditWarning[] => lists
    .map((list) => ({ node: list.node.transport.name, kind, count: shown.filter((each) => each[kind].includes(list)).length }))
    .filter((warning) => warning.count > 0)
  const short = lists.filter((list) => list.from > from)
  // Without a majority nobody knows whether these invent entries or the others leave them out.
  const differing = 2 * short.length < lists.length ? short : lists
  const more = goesOn && from > 1 && (lists.some((list) => list.from > 0) || entries.some(({ height }) => height < from))
  return {
    entries: entries.filter(({ height }) => height >= from),
    warnings: [
      ...count('withheld'), ...count('unproven'),
      ...lists.flatMap(({ node, completeFromMs }) => (completeFromMs ? [{ node: node.transport.name, kind: 'deleted', count: 0, completeFromMs } as const] : [])),
      ...silent.map((node) => ({ node, kind: 'silent', count: 0 }) as const), ...differing.map(({ node }) => ({ node: node.transport.name, kind: 'differs', count: 0 }) as const),
    ],
    ...(more && { next: from - 1 }),
  }
}

/**
 * Lowest height shown: that of the last of `limit` entries, the newest first, that are proven or that most nodes list, as below what they have pruned. An honest node has listed all down to there, and none can shorten the
 * trail by inventing entries, nor skip some by leaving them out. Where there are not so many, it is as far as most lists go: one that ends early, as of a node that is far behind, does not end the trail.
 * `goesOn`: whether the next part can begin below it.
 */
function cutOf(lists: readonly AuditList[], entries: readonly AuditEntry[], limit: number): { readonly from: number; readonly goesOn: boolean } {
  const half = Math.floor(lists.length / 2)
  const sure = entries.filter(({ bundle, decision }) => bundle !== undefined || lists.filter((list) => list.entries.has(toHex(decision.request))).length > half)
  const ends = lists.map(({ from }) => from).sort((a, b) => a - b)
  const end = sure[limit - 1]?.height ?? Math.min(ends[half]!, sure.at(-1)?.height ?? Infinity)
  if (sure.length > 0) return { from: end, goesOn: true }
  // Of two nodes that list different things either may invent them, without end, or be far behind. So the newest of both are shown, and where they lie too far apart no height continues both lists.
  const newest = lists.map((list) => [...list.entries.values()].slice(0, limit).at(-1)?.height ?? Infinity).sort((a, b) => a - b)
  const from = Math.min(end, newest[lists.length - 1 - half]!)
  return { from, goesOn: from === end }
}

/** An entry as the nodes together show it, which of them left it out, and whose proof of it failed. */
interface Copies { readonly entry: AuditEntry | undefined; readonly withheld: readonly AuditList[]; readonly unproven: readonly AuditList[] }

/** Takes the first copy that is proven and has its details open, or else the one that comes nearest. */
async function readCopies(lists: readonly AuditList[], { subject, request }: Pick<RpcDecision, 'subject' | 'request'>, keys: SealKeyPair | undefined): Promise<Copies> {
  const unproven: AuditList[] = []
  let best: AuditEntry | undefined
  for (const list of lists) {
    const copy = list.entries.get(request)
    if (copy === undefined || (best !== undefined && worth(best) === WORTH_MAX)) continue
    try {
      // A decision about somebody else may be proven all the same, and honest nodes would seem to leave it out.
      if (copy.decision.subject !== subject) throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: subject, shown: copy.decision.subject } })
      const entry = await readEntry(list.node, copy, keys)
      if (best === undefined || worth(entry) > worth(best)) best = entry
    } catch (error) {
      // With others to ask, no node can keep the trail from the person by one bad entry.
      if (lists.length === 1) throw error
      unproven.push(list)
    }
  }
  return { entry: best, unproven, withheld: lists.filter((list) => best !== undefined && !list.entries.has(request) && mustShow(list, best)) }
}

const WORTH_MAX = 7

function worth({ bundle, opened, detailsState }: AuditEntry): number {
  // A receipt also settles what was opened.
  return (bundle !== undefined ? 6 : opened !== undefined ? 2 : 0) + (detailsState === 'open' ? 1 : 0)
}

/** Longest that a node may be behind without a warning, ms. */
const LAG_MS = 60_000

/** Whether a node has no excuse for leaving the entry out, such as that its list did not go back so far. One without proof may be an invention of whoever shows it; a height below the entry's excuses for a while only, since the node names it itself. */
function mustShow({ node, height, from }: AuditList, { bundle, height: since, timeMs, outage }: AuditEntry): boolean {
  return bundle !== undefined && since >= from && (since <= height || node.nowMs() - (outage?.reportedMs ?? timeMs!) > LAG_MS)
}

/** Verifies an entry from `watchAudit` and opens its details, as `listAudit` does. Throws `CLIENT_PROOF_MISMATCH` or PROOF_*. */
export async function verifyAuditEntry(client: Client, entry: RpcAuditEntry, { subject, sealKeys, account }: Pick<AuditOptions, 'subject' | 'sealKeys' | 'account'> = {}): Promise<AuditEntry> {
  const own = client.signer(account)
  const asked = toHex(subject ?? own.id)
  if (entry.decision.subject !== asked) throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked, shown: entry.decision.subject } })
  return readEntry(client, entry, sealKeys ?? own.sealKeys)
}

async function readEntry(client: Client, entry: RpcAuditEntry, keys: SealKeyPair | undefined): Promise<AuditEntry> {
  if (entry.bundle === null) {
    const decision = decisionFromRpc(entry.decision)
    const opened = entry.opened === undefined ? undefined : decode(openedEvent, bytesOf('opened', entry.opened))
    if (opened !== undefined && !equalBytes(opened.request, decision.request)) throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: entry.decision.request } })
    return { height: entry.height, ...statedTimes(entry), decision, ...(opened && { opened }), ...(entry.capacity && { capacity: entry.capacity }), ...(await readDetails(client, decision, entry.details, keys)) }
  }
  const bundle = decode(receiptBundle, bytesOf('bundle', entry.bundle))
  const { receipt, header } = await provenReceipt(client, bundle, bytesOf('request', entry.decision.request, 32))
  const event = decodeEvents(receipt).find(({ contract, name }) => contract === 'access' && name === 'decision')
  const decision = event?.data as DecisionEvent | undefined
  if (decision === undefined || !sameDecision(decision, entry.decision)) throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: entry.decision.request } })
  const proven = receipt.events.find(({ contract, name }) => contract === 'access' && name === 'opened')?.data
  if (entry.opened !== undefined && entry.opened !== (proven && toHex(proven))) throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: entry.decision.request, field: 'opened' } })
  const found = receipt.events.find(({ contract, name }) => contract === 'access' && name === 'found')?.data
  return { height: Number(header.height), ...provenTimes(receipt, Number(header.timeMs)), decision, ...(found && { search: decode(foundEvent, found).search }), ...(proven && { opened: decode(openedEvent, proven) }), ...(entry.capacity && { capacity: entry.capacity }), bundle, ...(await readDetails(client, decision, entry.details, keys)) }
}

async function readDetails(client: Client, decision: DecisionEvent, sealed: string | null, keys: SealKeyPair | undefined): Promise<Pick<AuditEntry, 'details' | 'detailsState'>> {
  if (sealed === null) return { detailsState: 'absent' }
  if (keys === undefined) return { detailsState: 'not-for-us' }
  const { request, record, version, readerKey } = decision
  try {
    const { details } = await openDetails(keys, { chain: client.chain.id, request, record, version, section: 0, readerKey }, bytesOf('details', sealed), decision.detailsHash)
    return { details, detailsState: 'open' }
  } catch (error) {
    const code = errorCode(error) ?? ''
    if (code === 'DETAILS_NOT_RECIPIENT') return { detailsState: 'not-for-us' }
    if (code.startsWith('DETAILS_') || code.startsWith('SEAL_')) return { detailsState: 'invalid' }
    throw error
  }
}

/** The node's decoded form of a decision as the event it claims to show. Throws `CLIENT_RESPONSE_INVALID`. */
export function decisionFromRpc(rpc: RpcDecision): DecisionEvent {
  const result = decisionEvent.fromJson({ ...rpc, until: String(rpc.until) })
  if ('fault' in result) throw clientError('CLIENT_RESPONSE_INVALID', { details: { field: `decision.${result.fault.path}`, rule: result.fault.rule } })
  return result.value
}

function sameDecision(proven: DecisionEvent, said: RpcDecision): boolean {
  return equalBytes(proven.request, bytesOf('request', said.request, 32)) && JSON.stringify(toJson(decisionEvent, proven)) === JSON.stringify(toJson(decisionEvent, decisionFromRpc(said)))
}

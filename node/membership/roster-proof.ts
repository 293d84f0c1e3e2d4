import { readerOf } from '../../contracts/index.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { array, bytes, decode, encode, struct } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { followLinks, memberSetAt, memberSetLinks } from '../../primitives/member-history.ts'
import type { MemberPeriod, MemberSetLink } from '../../primitives/member-history.ts'
import type { Logger } from '../../primitives/ports.ts'
import { STATE_KEYS_MAX, stateBundles, verifyStateBundles } from '../../primitives/state-bundle.ts'
import type { StateBundles } from '../../primitives/state-bundle.ts'
import type { SyncProtocol } from '../../p2p/sync-protocol.ts'
import type { Network } from '../../p2p/network.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import type { RosterKeeper } from './roster-keeper.ts'
import type { SnapshotMaker } from '../snapshot/maker.ts'
import { nodesIn } from './roster.ts'
import type { RosterAt } from './roster.ts'
import { PROOF_BYTES_MAX } from '../snapshot/proof.ts'

/** Method of the sync protocol: asks for the nodes of now, with the proof. */
const ROSTER_METHOD = 'member-roster'

/** How long an answer waits for the newest state to become final, in ms. */
const FINAL_WAIT_MS = 1_000

/** The steps from genesis to the voters of now, and the nodes that the newest state which could be proved names, as rows of it with their proofs: in several parts where they are too many for one. */
const rosterAnswer = struct({ links: memberSetLinks, state: array(bytes({ max: PROOF_BYTES_MAX }), { max: 8 }) })

/** Every member set so far with the steps that prove it, and the nodes of now. Without these where nothing has become final since the other node started, or before the first block. */
export interface ProvenMembers { readonly periods: readonly MemberPeriod[]; readonly links: readonly MemberSetLink[]; readonly roster: RosterAt | undefined }

interface ServerParts {
  readonly network: Network
  readonly world: WorldState
  readonly store: ChainStore
  readonly rules: ChainRules
  readonly maker: SnapshotMaker
  readonly keeper: RosterKeeper
}

/**
 * Tells members that have been away who takes part now. A proof is kept from each change of nodes on: where so many are missing that nothing becomes final, the one that returns may be needed
 * for that, and has to be told all the same.
 */
export class RosterServer {
  readonly #parts: ServerParts
  readonly #logger: Logger
  #state: readonly Uint8Array[] = []
  /** Height of the state that `#state` proves. */
  #height = 0
  #proving: Promise<void> | undefined

  constructor(parts: ServerParts, logger: Logger) {
    this.#parts = parts
    this.#logger = logger
    parts.network.sync.handle(ROSTER_METHOD, async () => {
      await this.#prove()
      return encode(rosterAnswer, { links: [...await parts.maker.keptLinks()], state: [...this.#state] })
    })
  }

  /** Call when more has become final, and when more is flushed: a proof needs both, in either order. */
  final(): void {
    const { keeper, store } = this.#parts
    if (this.#height > 0 && (this.#height >= keeper.height || keeper.height > store.height)) return
    this.#prove().catch((error: unknown) => this.#logger.debug({ code: errorCode(error) }, 'who takes part could not be proved ahead'))
  }

  #prove(): Promise<void> {
    this.#proving ??= this.#proveNewest().finally(() => { this.#proving = undefined })
    return this.#proving
  }

  async #proveNewest(): Promise<void> {
    const { world, store, rules } = this.#parts
    // Taken together, before anything is awaited: rows, proofs and header belong to one height.
    const { height } = store
    const block = store.block(height)
    if (block === undefined || height === this.#height) return
    const view = world.view()
    const entries = rosterKeys(view).map((key) => {
      const { value, proof } = view.prove(key)
      return { key, value: value ?? null, proof }
    })
    if (await store.whenCertified(height, FINAL_WAIT_MS) === undefined) return
    const finality = store.finality(height)!
    this.#state = partsOf(entries).map((part) => encode(stateBundles, { v: 1, chain: rules.chain, header: block.envelope.header, finality, entries: part }))
    this.#height = height
  }
}

function partsOf(entries: StateBundles['entries']): StateBundles['entries'][] {
  return Array.from({ length: Math.ceil(entries.length / STATE_KEYS_MAX) }, (_, i) => entries.slice(i * STATE_KEYS_MAX, (i + 1) * STATE_KEYS_MAX))
}

/** The keys that `nodesIn` reads. */
function rosterKeys(view: Parameters<typeof readerOf>[0]): readonly Uint8Array[] {
  const keys: Uint8Array[] = []
  nodesIn(readerOf({
    get: (key) => {
      keys.push(key)
      return view.get(key)
    },
  }))
  return keys
}

export interface RosterQuestion {
  readonly sync: Pick<SyncProtocol, 'request'>
  readonly nodes: readonly number[]
  readonly chain: Uint8Array
  /** The first members: what everything is proved from. */
  readonly trusted: MemberPeriod
  readonly signal: AbortSignal
  readonly logger: Logger
}

/** Asks these nodes at once who takes part now, and resolves with the newest that one of them proves; undefined when none does. */
export async function askMembers({ nodes, ...question }: RosterQuestion): Promise<ProvenMembers | undefined> {
  const answers = await Promise.all(nodes.map((node) => askMember(node, question)))
  return newestOf(answers.flatMap((answer) => answer?.proven ?? []))
}

/** Asks one node who takes part now. Undefined when it did not answer; a sound one that can prove nothing yet, as after a power cut, has answered all the same. */
export async function askMember(node: number, { sync, chain, trusted, signal, logger }: Omit<RosterQuestion, 'nodes'>): Promise<{ readonly proven?: ProvenMembers } | undefined> {
  try {
    return { proven: readProvenMembers(await sync.request(node, ROSTER_METHOD, new Uint8Array(0), { signal, maxBytes: PROOF_BYTES_MAX }), chain, trusted) }
  } catch (error) {
    // Another node may be reachable, or honest.
    if (signal.aborted || !(error instanceof SteleError)) throw error
    logger.debug({ node, code: error.code }, 'a member could not prove who takes part now')
    return /^P2P_(?!REMOTE_)/.test(error.code) ? undefined : {}
  }
}

export function newestOf(proven: readonly ProvenMembers[]): ProvenMembers | undefined {
  return proven.reduce<ProvenMembers | undefined>((newest, each) => (newest === undefined || isNewer(each, newest) ? each : newest), undefined)
}

type Told = Pick<ProvenMembers, 'periods'> & Partial<ProvenMembers>

/** What a member proves may be true of the past alone: it can keep an old answer. Two that both hold are told apart by this. */
export function isNewer(a: Told, b: Told): boolean {
  // Who was left out of a recovery may prove more changes than there have been since, all of them given up; and not everybody can prove those that it ended.
  const rank = ({ periods, roster }: Told): readonly number[] => {
    const { epoch } = periods.at(-1)!.set
    return [epoch, periods.filter(({ set }) => set.epoch === epoch).length, roster?.height ?? 0]
  }
  const [ours, theirs] = [rank(a), rank(b)]
  const at = ours.findIndex((value, i) => value !== theirs[i])
  return at !== -1 && ours[at]! > theirs[at]!
}

/** Checks an answer from the first members on: a node that is left out of it would be heard no more. Throws CERTIFICATE_*, HISTORY_*, PROOF_*, STATE_* or CODEC_*. */
export function readProvenMembers(answer: Uint8Array, chain: Uint8Array, trusted: MemberPeriod): ProvenMembers {
  const { links, state } = decode(rosterAnswer, answer, { maxBytes: PROOF_BYTES_MAX })
  const periods = followLinks(chain, trusted, links)
  const parts = state.map((part) => {
    const { content } = decode(stateBundles, part).finality.certificate
    return verifyStateBundles(chain, memberSetAt(periods, content.epoch, content.height).set, part)
  })
  const [first] = parts
  if (first === undefined) return { periods, links, roster: undefined }
  const { height, stateRoot } = first.header
  const rows = new Map(parts.flatMap(({ entries }) => entries).map(({ key, value }) => [toHex(key), value ?? undefined]))
  const view = { get: (key: Uint8Array) => rows.get(toHex(key)) }
  if (parts.some(({ header }) => !equalBytes(header.stateRoot, stateRoot)) || rosterKeys(view).some((key) => !rows.has(toHex(key)))) {
    throw new SteleError({ code: 'PROOF_INCOMPLETE', message: 'the proof leaves out nodes that take part', details: { height: Number(height) } })
  }
  return { periods, links, roster: { height: Number(height), nodes: nodesIn(readerOf(view)) } }
}

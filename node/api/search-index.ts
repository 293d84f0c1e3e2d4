/** The `index` methods: what this node's custodian needs to keep its search index. */
import { compactionOf } from '../../contracts/charts/placement.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { isDivided } from '../../contracts/charts/volumes/volumes.ts'
import { heads, packs, type PackRow } from '../../contracts/charts/tables.ts'
import { readAccount, readerOf, recordCount } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { indexedPatient } from '../../contracts/search/hits.ts'
import { drafts, gaps, indexes, segments } from '../../contracts/search/tables.ts'
import { dealingOf } from '../../contracts/search/version-3.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { INDEX_FIELDS, indexRow, keyDealing } from '../../primitives/calls/search.ts'
import type { KeyDealing } from '../../primitives/calls/search.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import {
  LARGE_INDEX_PROTOCOL,
  NAME_SEARCH_PROTOCOL,
  PLANS_PROTOCOL,
} from '../../primitives/protocol.ts'
import { digestRecipients } from '../../privacy/search/key-messages.ts'
import type { IndexPort, SealedKeyShares } from '../../rpc/methods/search-index.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { ShareReceipts } from '../../rpc/shapes/chart.ts'
import type { KeptBox } from '../../rpc/shapes/chart-group.ts'
import type {
  IndexChanges,
  IndexCharts,
  IndexPacks,
  IndexState,
} from '../../rpc/shapes/search-index.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import { awaitedVoters, currentTarget } from '../chain/dealing-target.ts'
import { allMembers } from '../records/pack-inventory.ts'
import { changedCharts } from '../charts/readable-charts.ts'
import type { SearchKeyHolder } from '../search/key-holder.ts'
import { requireCharts, requireHandoff } from './charts/chart.ts'
import type { NodeView } from './node-view.ts'

type IndexNode = NodeView<'config' | 'executor' | 'rules' | 'store' | 'world'>

const BLOCKS_AT_ONCE = 256

export class NodeIndex implements IndexPort {
  readonly #node: IndexNode
  readonly #holder: SearchKeyHolder

  constructor(node: IndexNode, holder: SearchKeyHolder) {
    this.#node = node
    this.#holder = holder
  }

  async state(survey: boolean, caller: Caller): Promise<IndexState> {
    const reader = this.#readerFor(caller)
    const { member } = caller
    const row = reader.get(indexes, member)
    const draft = reader.get(drafts, member)
    const protocol = protocolAt(reader, BigInt(this.#node.parts.executor.tip.height + 1))
    const details = {
      blobs: (row?.segments ?? []).map((id) => toHex(reader.get(segments, member, id)!.blob)),
      draft: draft === undefined ? null : { id: toHex(draft.id), parts: draft.parts },
      gap: reader.get(gaps, member) ?? null,
    }
    const dealing = dealingOf(reader, member)
    const hasNameKey = dealing?.commitments.length === INDEX_FIELDS.length
    const answers = survey && dealing ? (await this.#holder.survey(dealing)).answers : []
    return {
      row: row === undefined ? null : toHex(encode(indexRow, row)),
      voters: this.#node.parts.rules.members.voters.map(({ node }) => node),
      answering: answers.map(({ node }) => node),
      holding: answers.filter(({ value }) => value).map(({ node }) => node),
      ...(survey &&
        protocol >= PLANS_PROTOCOL && { target: describeTarget(this.#node.parts.rules) }),
      ...(protocol >= LARGE_INDEX_PROTOCOL && { details }),
      ...(protocol >= NAME_SEARCH_PROTOCOL && { hasNameKey }),
    }
  }

  async deal(
    dealing: string,
    shares: readonly SealedKeyShares[],
    caller: Caller,
  ): Promise<ShareReceipts> {
    this.#readerFor(caller)
    const { answers, refusals } = await this.#holder.deliver(
      parseDealing(dealing),
      shares.map(({ node, sealed }) => ({ node, sealed: fromHex(sealed) })),
    )
    const receipts = answers.map(({ node, value }) => ({ node, signature: toHex(value) }))
    return { receipts, refusals: [...refusals] }
  }

  async keep(
    dealing: string,
    shares: readonly SealedKeyShares[],
    caller: Caller,
  ): Promise<KeptBox> {
    this.#readerFor(caller)
    requireHandoff(this.#node.parts)
    const boxes = shares.map(({ node, sealed }) => ({ node, sealed: fromHex(sealed) }))
    const { answers, refusals } = await this.#holder.keep(parseDealing(dealing), boxes)
    return { keepers: answers.map(({ node }) => node), refusals: [...refusals] }
  }

  async changes(after: number | undefined, caller: Caller): Promise<IndexChanges> {
    const reader = this.#readerFor(caller)
    const { member } = caller
    const { store, rules } = this.#node.parts
    const newest = store.height
    const inherited = allMembers(reader).filter(
      (each) => each !== member && custodianMember(reader, each) === member,
    ).length
    const unknown = {
      subjects: null,
      height: newest,
      newest,
      inherited,
      epoch: rules.members.epoch,
    }
    if (after === undefined || after > newest) return unknown
    const height = Math.min(newest, after + BLOCKS_AT_ONCE)
    const { subjects } = await changedCharts(store, after, height)
    const own = subjects?.filter((hex) => indexedPatient(reader, member, fromHex(hex)))
    return own === undefined ? unknown : { ...unknown, subjects: own, height }
  }

  async charts(subjects: readonly string[], caller: Caller): Promise<IndexCharts> {
    const reader = this.#readerFor(caller)
    const items = subjects.map((hex) => {
      const subject = fromHex(hex)
      if (indexedPatient(reader, caller.member, subject) === undefined) return null
      const revision = reader.get(heads, subject)?.revision ?? 0
      const originals = recordCount(reader, subject)
      return { revision, originals, ...(isDivided(reader, subject) && { isLong: true }) }
    })
    return { items }
  }

  async packs(ids: readonly string[], caller: Caller): Promise<IndexPacks> {
    const reader = this.#readerFor(caller)
    const items = ids.map((hex) => {
      const row = reader.get(packs, fromHex(hex))
      // An institution's own chart, which may be inherited, has held messages and backup copies.
      const owner = row && readAccount(reader, row.subject)
      const isOwn =
        owner?.kind === 'institution' && custodianMember(reader, owner.member) === caller.member
      if (!row || !(isOwn || indexedPatient(reader, caller.member, row.subject))) return null
      const moved = compactionOf(reader, fromHex(hex))
      if (moved?.state !== 'final') return blobOf(row)
      return { ...blobOf(row), compacted: blobOf(reader.get(packs, moved.pack)!) }
    })
    return { items }
  }

  /** Throws unless the caller is this node's institution. */
  #readerFor({ kind, member }: Caller): Reader {
    const { config, rules, world } = this.#node.parts
    requireCharts(this.#node.parts)
    const own = rules.members.voters.find(({ node }) => node === config.node)?.member
    if (kind === 'institution' && member === own) return readerOf(world.view())
    const message = 'only the institution that runs this node may keep its index through it'
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }
}

function describeTarget(rules: ChainRules): NonNullable<IndexState['target']> {
  const { voters, incoming } = currentTarget(rules)
  const holders = rules.members.voters.filter(({ node }) => voters.includes(node))
  return {
    voters: [...voters],
    awaited: awaitedVoters(rules).filter((node) => node !== rules.plan?.node),
    recipients: digestRecipients(incoming ? [...holders, incoming] : holders),
  }
}

const blobOf = ({ blob, size }: PackRow) => ({ blob: toHex(blob), size: Number(size) })

function parseDealing(hex: string): KeyDealing {
  try {
    return decode(keyDealing, fromHex(hex))
  } catch (cause) {
    const message = 'the parameter `dealing` is not an encoded dealing'
    throw new SteleError({ code: 'RPC_PARAMS_INVALID', message, cause })
  }
}

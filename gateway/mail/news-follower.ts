/**
 * Follows the charts that change, at every member, and notes them for this hospital's accounts that
 * have asked for news. A representative's own hospital thus needs no word from the patient's.
 *
 * It does not judge whether a change is news, or whether she may read it. The sender does that.
 */
import { custodianMember } from '../../contracts/charts/read.ts'
import { standingRepresentatives } from '../../contracts/guardians/read.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { groupOf } from '../../contracts/identity/merges/groups.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { RpcCustodySubjects } from '../../primitives/rpc-types.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { readPresentHeight } from '../core/present-height.ts'
import type { Store } from '../core/store.ts'
import { once } from '../rollback/once.ts'
import { MailAddresses } from './addresses.ts'
import { NewsBacklog, type ChartReader } from './news-backlog.ts'

/** The most blocks for which `custody_changed` names the charts. */
const BLOCKS_PER_STEP = 256
const KEY = 'height'

/** Lists the accounts of `member` that read a chart, or one merged with it, as patient or for her. */
export function listChartReaders(
  reader: Reader,
  changed: Uint8Array,
  { member, nowMs }: { readonly member: number; readonly nowMs: bigint },
): ChartReader[] {
  const isOwn = (id: Uint8Array): boolean => {
    const found = reader.get(accounts, id)
    return found !== undefined && custodianMember(reader, found.member) === member
  }
  return groupOf(reader, changed).flatMap(({ account: subject }) =>
    [subject, ...standingRepresentatives(reader, subject, nowMs)]
      .filter(isOwn)
      .map((account) => ({ account: toHex(account), subject: toHex(subject) })),
  )
}

export class NewsFollower {
  readonly #context: GatewayContext
  /** The last block that was handled. Undefined until somebody has asked for news. */
  #height: number | undefined
  #storedHeight = 0

  readonly #load = once(async (): Promise<void> => {
    this.#height = await (await this.#store()).get(KEY)
    this.#storedHeight = this.#height ?? 0
  })

  /** Starts to follow at the present block, unless it follows already. */
  readonly begin: () => Promise<void> = once(async () => {
    await this.#load()
    if (this.#height !== undefined) return
    const height = await readPresentHeight(this.#context)
    await this.#save(height)
    this.#height = height
  })

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Handles all new blocks. Its place is stored last, so a restart loses nothing. */
  async catchUp(): Promise<void> {
    await this.#load()
    const { institution, signal } = this.#context
    while (this.#height !== undefined) {
      const after = this.#height
      const step = { after, until: after + BLOCKS_PER_STEP }
      const changed = await institution.client.callSigned('custody_changed', step, { signal })
      if (changed.height <= after) return
      if (changed.subjects === null) return this.#skipPrunedBlocks(after)
      await this.#note(changed.subjects, after)
      // Blocks without a change are harmless to read again, so they are not worth a write each.
      const isFarAhead = changed.height - this.#storedHeight >= BLOCKS_PER_STEP
      if (changed.subjects.length > 0 || isFarAhead) await this.#save(changed.height)
      this.#height = changed.height
      if (changed.height < step.until) return
    }
  }

  /** The node no longer has the blocks, so every chart that this hospital keeps counts as changed. */
  async #skipPrunedBlocks(after: number): Promise<void> {
    const { institution, signal } = this.#context
    const height = await readPresentHeight(this.#context)
    let from: RpcCustodySubjects['next'] = null
    do {
      const page: RpcCustodySubjects = await institution.client.callSigned(
        'custody_subjects',
        from === null ? {} : { from },
        { signal },
      )
      await this.#note(page.items, after)
      from = page.next
    } while (from !== null)
    await this.#save(height)
    this.#height = height
  }

  async #note(subjects: readonly string[], after: number): Promise<void> {
    if (subjects.length === 0) return
    const context = this.#context
    const { client, member } = context.institution
    const state = remoteState(client, 'linearizable', { signal: context.signal })
    const readers = await state.readEach(subjects, (reader, subject) =>
      listChartReaders(reader, fromHex(subject), { member, nowMs: state.notBefore(Date.now()) }),
    )
    for (const each of readers.flat()) {
      const choice = await context.service(MailAddresses).findForNews(each.account)
      if (choice !== undefined) await context.service(NewsBacklog).add(each, after)
    }
  }

  async #save(height: number): Promise<void> {
    await (await this.#store()).put(KEY, height)
    this.#storedHeight = height
  }

  #store(): Promise<Store<number>> {
    return this.#context.store<number>('mail-news-place', NO_PATIENTS)
  }
}

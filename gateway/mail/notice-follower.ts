/**
 * Turns the ledger's notices to this institution into messages. It stores its place only after the
 * messages are queued, so a gateway that was down catches up.
 */
import { noticeOf, type Notice } from '../../client/notices/notice.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcNotices } from '../../primitives/rpc-types.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { MailAddresses } from './addresses.ts'
import { classifyNotice } from './events.ts'
import { Mail } from './mail.ts'

type Place = { readonly sinceMs: number } | { readonly after: string }

/** Whether a notice is about a request that was mailed before the ledger knew of it. */
export type IsAnnounced = (notice: Notice) => Promise<boolean>

export class NoticeFollower {
  /** When it last had read all notices. */
  caughtUpMs = Date.now()
  readonly #context: GatewayContext
  readonly #isAnnounced: IsAnnounced
  #place: Place | undefined

  constructor(context: GatewayContext, isAnnounced: IsAnnounced) {
    this.#context = context
    this.#isAnnounced = isAnnounced
  }

  /** Calls must not overlap. */
  async catchUp(): Promise<void> {
    const store = await this.#context.store<Place>('mail-place', NO_PATIENTS)
    const moveTo = async (place: Place): Promise<Place> => {
      await store.put('place', place)
      return place
    }
    // Before the first start, nobody had an address.
    this.#place ??= (await store.get('place')) ?? (await moveTo({ sinceMs: this.caughtUpMs }))
    for (;;) {
      const page = await this.#readPage(this.#place)
      if (page === undefined || page.items.length === 0) break
      const own = this.#context.institution.client.signer().id
      for (const notice of page.items.flatMap((item) => noticeOf(item, own) ?? []))
        await this.#handle(notice)
      this.#place = await moveTo({ after: page.next })
    }
    this.caughtUpMs = Date.now()
  }

  /** Undefined under protocol 1, which has no notices. */
  async #readPage(place: Place): Promise<RpcNotices | undefined> {
    const { institution, signal } = this.#context
    try {
      return await institution.client.callSigned('notice_list', place, { signal })
    } catch (error) {
      const code = errorCode(error)
      if (code !== 'UPGRADE_VOTE_MISSING' && code !== 'RPC_METHOD_UNKNOWN') throw error
      return undefined
    }
  }

  async #handle(notice: Notice): Promise<void> {
    const kind = classifyNotice(notice, await this.#isAnnounced(notice))
    if (kind === undefined) return
    const event = {
      subject: toHex(notice.subject),
      kind,
      id: toHex(notice.transaction),
      ...('representative' in notice.event && {
        representative: toHex(notice.event.representative),
      }),
    }
    await this.#context.service(Mail).distribute(event, this.#context.institution.member)
    if (notice.kind !== 'guardians.keysChanged') return
    const isSameHolder = notice.event.cause === 'recovery' || notice.event.cause === 'removal'
    if (!isSameHolder) await this.#endFormerAddress(notice)
  }

  /** Ends the address that a thief or a parent gave, unless the new holder has already chosen. */
  async #endFormerAddress({ subject, height }: Notice): Promise<void> {
    const { institution, signal } = this.#context
    const state = remoteState(institution.client, { minHeight: BigInt(height) }, { signal })
    const account = await state.read((reader) => reader.get(accounts, subject))
    await this.#context.service(MailAddresses).change(toHex(subject), (choice) => {
      const hasKey = account?.signKeys.some(({ key }) => toHex(key) === choice?.key)
      return hasKey ? choice : undefined
    })
  }
}

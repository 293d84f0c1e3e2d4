/**
 * Turns the ledger's notices to this institution into messages. It stores its cursor only after the
 * messages are queued, so a gateway that was down catches up.
 */
import { noticeOf, type Notice } from '../../client/notices/notice.ts'
import { emergencies } from '../../contracts/emergency/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { findOutageStart } from '../../primitives/rows/outage-marks.ts'
import type { RpcNotices } from '../../primitives/rpc-types.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { MailAddresses } from './addresses.ts'
import { classifyNotice } from './events.ts'
import { Mail } from './mail.ts'
import { approvesOverrule, queueOverruleReminder } from './overrule-reminder.ts'

type Cursor = { readonly sinceMs: number } | { readonly after: string }

/** What the gateway's recoveries know about a notice, and the ledger does not. */
export interface RecoveryHooks {
  /** Whether it is about a request that was mailed before the ledger knew of it. */
  readonly isAnnounced: (notice: Notice) => Promise<boolean>
  /** Queues the message if it is about a lock or an unlock. */
  readonly announceLock: (notice: Notice) => Promise<void>
}

export class NoticeFollower {
  /** When it last had read all notices. */
  caughtUpMs = Date.now()
  readonly #context: GatewayContext
  readonly #recoveries: RecoveryHooks
  #cursor: Cursor | undefined
  #savedMs = 0

  constructor(context: GatewayContext, recoveries: RecoveryHooks) {
    this.#context = context
    this.#recoveries = recoveries
  }

  /** Queues the messages for all new notices. Calls must not overlap. */
  async catchUp(): Promise<void> {
    const store = await this.#context.store<Cursor>('mail-place', NO_PATIENTS)
    const saveCursor = async (cursor: Cursor): Promise<Cursor> => {
      await store.put('place', cursor)
      this.#savedMs = Date.now()
      return cursor
    }
    this.#cursor ??= await store.get('place')
    // Before the first start nobody had an address, so earlier notices are skipped.
    this.#cursor ??= await saveCursor({ sinceMs: this.caughtUpMs })
    for (;;) {
      const page = await this.#readPage(this.#cursor)
      if (page === undefined) break
      if (page.items.length === 0) {
        // A cursor that stood still would come to point into the audit archive.
        if (Date.now() - this.#savedMs >= HOUR_MS)
          this.#cursor = await saveCursor({ after: page.next })
        break
      }
      const institutionAccount = this.#context.institution.client.signer().id
      for (const notice of page.items.flatMap((item) => noticeOf(item, institutionAccount) ?? []))
        await this.#handle(notice)
      this.#cursor = await saveCursor({ after: page.next })
    }
    this.caughtUpMs = Date.now()
  }

  /** Reads the next notices. Returns undefined under protocol 1, which has none. */
  async #readPage(cursor: Cursor): Promise<RpcNotices | undefined> {
    const { institution, signal } = this.#context
    try {
      return await institution.client.callSigned('notice_list', cursor, { signal })
    } catch (error) {
      const code = errorCode(error)
      if (code !== 'UPGRADE_VOTE_MISSING' && code !== 'RPC_METHOD_UNKNOWN') throw error
      return undefined
    }
  }

  /**
   * Queues a notice's messages. If the account has passed to a new holder, ends its old address.
   */
  async #handle(notice: Notice): Promise<void> {
    await this.#recoveries.announceLock(notice)
    const kind = classifyNotice(notice, await this.#recoveries.isAnnounced(notice))
    if (kind === undefined) return
    const outageAtMs = await this.#findOutageStart(notice)
    const event = {
      ...(outageAtMs !== undefined && { outageAtMs }),
      subject: toHex(notice.subject),
      kind,
      id: toHex(notice.transaction),
      ...('representative' in notice.event && {
        representative: toHex(notice.event.representative),
      }),
    }
    // The usual message would tell her to stop the request. She gets the overrule's own warnings.
    const skipsPatient = await approvesOverrule(this.#context, notice)
    const { member } = this.#context.institution
    await this.#context.service(Mail).distribute(event, member, { skipsPatient })
    await queueOverruleReminder(this.#context, notice)
    if (notice.kind !== 'guardians.keysChanged') return
    const isSameHolder = notice.event.cause === 'recovery' || notice.event.cause === 'removal'
    if (!isSameHolder) await this.#endFormerAddress(notice)
  }

  /** The true start of a break-glass of an outage. The notice of its second step does not have it. */
  async #findOutageStart({ kind, event, height, outageAtMs }: Notice): Promise<number | undefined> {
    if (kind !== 'emergency.extended') return outageAtMs
    const { institution, signal } = this.#context
    const state = remoteState(institution.client, { minHeight: BigInt(height) }, { signal })
    const emergency = await state.read((reader) => reader.get(emergencies, event.emergency))
    return emergency && findOutageStart(emergency)
  }

  /** Ends the address that a thief or a parent gave, unless the new holder has already chosen. */
  async #endFormerAddress({ subject, height }: Notice): Promise<void> {
    const { institution, signal } = this.#context
    const state = remoteState(institution.client, { minHeight: BigInt(height) }, { signal })
    const account = await state.read((reader) => reader.get(accounts, subject))
    const keys = account?.signKeys.map(({ key }) => toHex(key)) ?? []
    await this.#context.service(MailAddresses).endEarlierHolder(toHex(subject), keys)
  }
}

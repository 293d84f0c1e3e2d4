/**
 * Reads the notices of each account from each node. One node is not enough: the institution that
 * can start a recovery also runs the patient's usual node.
 */
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { RpcParams } from '../../primitives/rpc-types.ts'
import type { Account } from '../account.ts'
import { withTransport } from '../create-client.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { invalidCall } from '../invalid.ts'
import { LIST_ITEMS_MAX } from '../pages.ts'
import { isOutage } from '../transports/outage.ts'
import type { Wallet } from '../wallet.ts'
import { noticeOf } from './notice.ts'
import type { Notice } from './notice.ts'

const PAGE_NOTICES = 500

export interface ReaderOptions extends SignedOptions {
  /** Reads the notices of all its accounts. Default: those of the signing account. */
  readonly wallet?: Wallet | undefined
}

export interface Source {
  readonly account: Account
  /** A client of one node. */
  readonly client: Client
}

/** A node that gave no notices for an account. */
export interface SilentNode {
  readonly account: Uint8Array
  readonly node: string
  readonly error: SteleError
}

/** All enrolled accounts of the wallet, or else the signing account. */
export function readersOf(client: Client, { wallet, account: signer }: ReaderOptions): Account[] {
  const enrolled = wallet?.relations.filter(({ account }) => account !== undefined)
  return enrolled?.map(({ index }) => wallet!.account(index)) ?? [client.signer(signer)]
}

/** One list for each account. */
export function sourcesOf(client: Client, options: ReaderOptions): Source[][] {
  const accounts = readersOf(client, options)
  if (accounts.length === 0) throw clientError('CLIENT_NO_ACCOUNT')
  return accounts.map((account) =>
    client.transport.nodes().map((node) => ({ account, client: withTransport(client, node) })),
  )
}

/** Throws `error` again if it is a bug. */
export function silenceOf({ account, client }: Source, error: unknown): SilentNode {
  if (!(error instanceof SteleError)) throw error
  return { account: account.id, node: client.transport.name, error }
}

/** What one node lists for one account. */
export interface Listing {
  readonly notices: Notice[]
  readonly stale: boolean
  /** The node left out archived notices that it cannot read. */
  readonly incomplete: boolean
}

/** Asks again without the unreadable parts if the archive fails, so that it hides no recent notice. */
export async function pageOf(
  { account, client }: Source,
  params: RpcParams<'notice_list'>,
  signal: AbortSignal | undefined,
): Promise<Listing & { next: string; more: boolean }> {
  const options = { account, retries: 1, ...(signal && { signal }) }
  const {
    items,
    next,
    more,
    asOf,
    incomplete = false,
  } = await client.callSigned('notice_list', params, options).catch((error: unknown) => {
    if (!/^(TRAIL|VAULT)_/.test(errorCode(error) ?? '')) throw error
    return client.callSigned('notice_list', { ...params, skipUnreadable: true }, options)
  })
  if (!Array.isArray(items) || (more && items.length === 0))
    throw clientError('CLIENT_RESPONSE_INVALID', { details: { rule: 'a list must end' } })
  const notices = items.flatMap((item) => noticeOf(item, account.id) ?? [])
  return { notices, next, more, incomplete, stale: asOf?.stale === true }
}

/** A node without a leader gives what it has. */
export async function allOf(
  source: Source,
  sinceMs: number,
  signal: AbortSignal | undefined,
): Promise<Listing> {
  let page = await pageOf(source, { sinceMs, consistency: 'linearizable' }, signal).catch(
    (error: unknown) => {
      if (errorCode(error) !== 'NO_LEADER' && !isOutage(error)) throw error
      return pageOf(source, { sinceMs }, signal)
    },
  )
  const { notices } = page
  let { incomplete } = page
  for (let pages = 1; page.more; pages++) {
    if (pages * PAGE_NOTICES >= LIST_ITEMS_MAX) {
      const rule = `covers more than ${LIST_ITEMS_MAX} notices; choose a later start`
      throw invalidCall('sinceMs', rule)
    }
    page = await pageOf(source, { after: page.next }, signal)
    notices.push(...page.notices)
    incomplete ||= page.incomplete
  }
  return { notices, incomplete, stale: page.stale }
}

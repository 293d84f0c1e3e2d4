/** Keeps one e-mail address in force for all of a person's accounts. */
import { errorCode } from '../../primitives/error.ts'
import type { Client } from '../create-client.ts'
import { callPortal, callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import type {
  MailNewsChoice,
  MailPreferences,
  MailStatus,
  MailVoucher,
  Outbox,
  OutboxMessage,
} from './mail-terms.ts'

/** `client` signs as the account, and `at` is the account's hospital. */
export interface MailAccount {
  readonly client: Client
  readonly at: PortalAddress
}

/** `status` is missing if the hospital did not answer. With `error`, it may lack the last choice. */
export interface MailPlace extends MailAccount {
  readonly status?: MailStatus
  readonly error?: unknown
}

export interface MailOverview {
  readonly places: readonly MailPlace[]
  /** The status that has the last choice. */
  readonly latest: MailStatus | undefined
  /** Her last choice about news, at any of the places. */
  readonly news?: MailNewsChoice | undefined
}

const TIMEOUT_MS = 20_000

const call = <T = MailStatus>(
  { client, at }: MailAccount,
  method: string,
  params = {},
): Promise<T> =>
  callPortalSigned(client, at, method, params, { signal: AbortSignal.timeout(TIMEOUT_MS) })

const chosenMs = ({ status }: MailPlace): number => status?.choice?.chosenMs ?? 0
const needsReview = ({ status }: MailPlace): boolean => status?.needsReview === true

/** Sorts the later choice first, and of two equal ones the reviewed. */
const latestFirst = (a: MailPlace, b: MailPlace): number =>
  chosenMs(b) - chosenMs(a) || Number(needsReview(a)) - Number(needsReview(b))

const withOutcome = (place: MailPlace, asking: Promise<MailStatus>): Promise<MailPlace> =>
  asking.then(
    (status) => ({ ...place, status }),
    (error: unknown) => ({ ...place, error }),
  )

/**
 * Reads each account's choice, and copies the last one to the accounts that lack it. A choice that
 * needs a review is not copied. Her choice about news is copied likewise. A hospital that fails
 * stops no other.
 */
export async function syncMailAddress(
  accounts: readonly MailAccount[],
  preferences: MailPreferences,
): Promise<MailOverview> {
  const { places, latest } = await syncAddress(accounts, preferences)
  const [news] = places
    .flatMap(({ status }) => status?.news ?? [])
    .sort((a, b) => b.chosenMs - a.chosenMs)
  if (news === undefined) return { places, latest }
  const synced = await Promise.all(places.map((place) => copyNewsChoice(news, place)))
  const holder = places.findIndex(({ status }) => status === latest)
  return { places: synced, latest: synced[holder]?.status, news }
}

async function copyNewsChoice(news: MailNewsChoice, place: MailPlace): Promise<MailPlace> {
  const { choice, news: own } = place.status ?? {}
  const isBehind = own === undefined ? news.isOn : own.chosenMs < news.chosenMs
  if (!choice?.address || !isBehind) return place
  const copied = await withOutcome(place, call(place, 'mail_setNews', news))
  // A gateway of an earlier release sends no news, and nothing is wrong with its address.
  return errorCode(copied.error) === 'GATEWAY_NOT_FOUND' ? place : copied
}

async function syncAddress(
  accounts: readonly MailAccount[],
  preferences: MailPreferences,
): Promise<MailOverview> {
  const found = await Promise.all(
    accounts.map((account) => withOutcome(account, call(account, 'mail_status', preferences))),
  )
  const [source] = found.filter(({ status }) => status?.choice).sort(latestFirst)
  if (source === undefined || needsReview(source)) return { places: found, latest: source?.status }
  const places = found.map(async (place) => {
    const isBehind = sendsMail(place) && latestFirst(source, place) < 0
    return isBehind ? withOutcome(place, copyChoice(source, place, preferences)) : place
  })
  return { places: await Promise.all(places), latest: source.status }
}

async function copyChoice(
  source: MailPlace,
  target: MailAccount,
  preferences: MailPreferences,
): Promise<MailStatus> {
  if (source.status?.choice?.address === null)
    return call(target, 'mail_remove', { chosenMs: chosenMs(source) })
  const voucher = await call<MailVoucher>(source, 'mail_vouch')
  return call(target, 'mail_adopt', { voucher, ...preferences })
}

export const sendsMail = ({ status }: MailPlace): boolean =>
  status !== undefined && status.delivery !== 'none'

/** Has a code sent to `address`. The present address stays in force until the code is entered. */
export const requestMailCode = (
  account: MailAccount,
  address: string,
  preferences: MailPreferences,
): Promise<MailStatus> => call(account, 'mail_sendCode', { address, ...preferences })

/** Throws `MAIL_CODE_WRONG` or `MAIL_CODE_ENDED`. Follow it with `syncMailAddress`. */
export const confirmMailCode = (account: MailAccount, code: string): Promise<MailStatus> =>
  call(account, 'mail_confirm', { code })

/** Says that an address which needs a review is still the person's own. */
export const keepMailAddress = (account: MailAccount, address: string): Promise<MailStatus> =>
  call(account, 'mail_keep', { address })

/** Turns the e-mail about new records on or off. Follow it with `syncMailAddress`. */
export const setMailNews = (account: MailAccount, isOn: boolean): Promise<MailStatus> =>
  call(account, 'mail_setNews', { isOn })

/** Follow it with `syncMailAddress`. */
export const removeMailAddress = (account: MailAccount): Promise<MailStatus> =>
  call(account, 'mail_remove')

/**
 * Reports a device that got the wallet without a gateway, as from a file. Returns false if the
 * report must be repeated later. A gateway of an earlier release sends no e-mail, and needs none.
 */
export const reportNewDevice = (account: MailAccount): Promise<boolean> =>
  call(account, 'mail_newDevice').then(
    () => true,
    (error: unknown) => errorCode(error) === 'GATEWAY_NOT_FOUND',
  )

/** Reads the messages and the last SMTP failure of a gateway. It must have sample people. */
export const readOutbox = (at: PortalAddress): Promise<Outbox> =>
  callPortal<Outbox>(at, 'mail_outbox', {})

/** Only a gateway with sample people has an outbox. */
export async function listOutbox(at: PortalAddress): Promise<readonly OutboxMessage[]> {
  return (await readOutbox(at)).items
}

/**
 * Moves the parcels of a leaving member into the gateway's stores once custody has passed, and drops
 * them if the departure is cancelled (ADR 0201). Each step is safe to repeat, and never replaces
 * what the gateway already has for an account.
 */
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import { heads, openSuccessions, successors } from '../../../contracts/charts/tables.ts'
import { keyChanges } from '../../../contracts/guardians/tables.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { proposals } from '../../../contracts/membership/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Successors } from '../../core/successors.ts'
import { MailAddresses } from '../../mail/addresses.ts'
import { NewsFollower } from '../../mail/news-follower.ts'
import { deliveryMode } from '../../mail/outbox.ts'
import { MailQueue } from '../../mail/queue.ts'
import { HelperInvitations } from '../family/invitations.ts'
import { HelperNames } from '../family/names.ts'
import { WalletCopyStore } from '../invitations/wallet-copy-store.ts'
import { AppointmentLog } from '../representatives/appointment-log.ts'
import { EndNotices } from '../representatives/end-notices.ts'
import { Arrivals, LETTER_KEPT_MS, type Arrival, type Pending } from '../parcels/arrivals.ts'
import type { Parcel } from '../parcels/parcel.ts'

const ACCOUNTS_AT_ONCE = 128
/** The letters wait while this many e-mails are queued, so that they delay no urgent warning. */
const QUEUED_MAX = 100

/** `restoring`: this member has custody, but its custodian may still lack the patients' keys. */
type Stage = 'planned' | 'cancelled' | 'restoring' | 'restored'

function readStage(reader: Reader, { from, proposal }: Pending, member: number): Stage {
  // The leaver takes changes again after a cancellation, so even a later removal cannot use these.
  if (reader.get(proposals, fromHex(proposal))?.state === 'withdrawn') return 'cancelled'
  if (reader.get(successors, from) !== member) return 'planned'
  return reader.get(openSuccessions, from) === undefined ? 'restored' : 'restoring'
}

interface AccountFacts {
  readonly isErased: boolean
  /** If the account has passed to a new holder, the keys whose addresses are still hers. */
  readonly holderKeys: readonly string[] | undefined
}

function readFacts(reader: Reader, account: string): AccountFacts {
  const id = fromHex(account)
  const cause = reader.get(keyChanges, id)?.cause
  const isSameHolder = cause === undefined || cause === 'recovery' || cause === 'removal'
  const keys = reader.get(accounts, id)?.signKeys.map(({ key }) => toHex(key)) ?? []
  return {
    isErased: reader.get(heads, id)?.erased === true,
    holderKeys: isSameHolder ? undefined : keys,
  }
}

export class Adoption {
  readonly #context: GatewayContext
  readonly #arrivals: Arrivals

  constructor(context: GatewayContext) {
    this.#context = context
    this.#arrivals = context.service(Arrivals)
  }

  /** Does all that is due. An account that fails holds up no other, and is tried again next time. */
  async pass(): Promise<void> {
    const { institution, signal } = this.#context
    const failures: unknown[] = []
    const update = async (
      { account, proposal }: Pending,
      step: (arrival: Arrival) => Promise<Arrival | undefined>,
    ): Promise<void> => {
      signal.throwIfAborted()
      await this.#arrivals
        .change(account, async (arrival) =>
          arrival?.proposal === proposal ? step(arrival) : arrival,
        )
        .catch((error: unknown) => failures.push(error))
    }
    const unadopted = (await this.#arrivals.list()).filter((each) => each.hasOwn || each.hasFamily)
    for (const group of Map.groupBy(unadopted, ({ proposal }) => proposal).values()) {
      // The rows are read in order, so a succession that looks ended is not one that has yet to begin.
      const stage = await remoteState(institution.client, 'rising', { signal }).read((reader) =>
        readStage(reader, group[0]!, institution.member),
      )
      if (stage === 'cancelled') for (const each of group) await update(each, async () => undefined)
      if (stage === 'cancelled' || stage === 'planned') continue
      for await (const [each, facts] of this.#withFacts(group.filter(({ hasOwn }) => hasOwn)))
        await update(each, (arrival) => this.#adoptOwn(each.account, arrival, facts))
      for (const each of group.filter(({ hasFamily }) => hasFamily))
        await update(each, (arrival) => this.#adoptFamily(each.account, arrival, stage))
    }
    const letters = await this.#listDueLetters()
    const keeper = letters.length > 0 ? await this.#readOwnName() : ''
    for (const each of letters)
      await update(each, (arrival) => this.#queueLetter(each.account, arrival, keeper))
    if (failures.length > 0) throw failures[0]
  }

  async *#withFacts(all: readonly Pending[]): AsyncGenerator<readonly [Pending, AccountFacts]> {
    const { institution, signal } = this.#context
    for (let start = 0; start < all.length; start += ACCOUNTS_AT_ONCE)
      yield* await remoteState(institution.client, 'linearizable', { signal }).readEach(
        all.slice(start, start + ACCOUNTS_AT_ONCE),
        (reader, each) => [each, readFacts(reader, each.account)] as const,
      )
  }

  /** Stores an account's recovery copy, addresses and names, and returns what is left to do. */
  async #adoptOwn(
    account: string,
    arrival: Arrival,
    { isErased, holderKeys }: AccountFacts,
  ): Promise<Arrival | undefined> {
    const context = this.#context
    if (isErased) return undefined
    if (arrival.own === undefined) return arrival
    const { copy, mail, formerAddresses, names } = arrival.own
    if (copy) await context.service(WalletCopyStore).adopt(account, { ...copy, isPatient: true })
    // A child may have taken over her account since the leaver read her parent's address.
    const isHolders = ({ key }: { readonly key: string }): boolean =>
      holderKeys?.includes(key) ?? true
    const choice = mail && isHolders(mail) ? mail : undefined
    if (choice?.news?.isOn) await context.service(NewsFollower).begin()
    await context.service(MailAddresses).adopt(account, choice, formerAddresses.filter(isHolders))
    await context.service(HelperNames).adopt(account, names)
    const letterUntilMs = choice?.mailbox ? Date.now() + LETTER_KEPT_MS : undefined
    return { ...arrival, own: undefined, letterUntilMs }
  }

  /** Stores a patient's appointments and helpers, and returns what is left to do. */
  async #adoptFamily(patient: string, arrival: Arrival, stage: Stage): Promise<Arrival> {
    const context = this.#context
    if (arrival.own !== undefined || arrival.family === undefined) return arrival
    if ((await context.institution.custodian.tagKey(fromHex(patient))) !== undefined)
      await this.#storeFamily(patient, arrival.family)
    else if (stage === 'restoring') return arrival
    else context.logger.error({ account: patient }, 'appointments came for a chart that is lost')
    return { ...arrival, family: undefined }
  }

  async #storeFamily(patient: string, { appointments, helpers }: Parcel['family']): Promise<void> {
    const context = this.#context
    for (const { noticedMs, ...appointment } of appointments) {
      const entry = { ...appointment, patient }
      // The notice comes first, or the new entry would get a second one.
      if (noticedMs !== undefined) await context.service(EndNotices).adopt(entry, noticedMs)
      await context.service(AppointmentLog).append(entry)
    }
    for (const helper of helpers)
      await context.service(HelperInvitations).adopt({ ...helper, patient })
  }

  /**
   * Lists the next accounts to tell. They are told once the leaver is no member any more, because
   * only then do all portals lead here, and no parcel can come again.
   */
  async #listDueLetters(): Promise<Pending[]> {
    const context = this.#context
    const successorsNow = context.service(Successors)
    const canSend = deliveryMode(context) !== 'none'
    const isDue = ({ from, letterUntilMs }: Pending): boolean =>
      letterUntilMs !== undefined &&
      (letterUntilMs < Date.now() ||
        (canSend && successorsNow.custodianOf(from) === context.institution.member))
    const due = (await this.#arrivals.list()).filter(isDue)
    if (due.length === 0) return []
    return due.slice(0, Math.max(0, QUEUED_MAX - context.service(MailQueue).measure().waiting))
  }

  async #readOwnName(): Promise<string> {
    const { institution, signal } = this.#context
    const members = [institution.member]
    const [directory] = await getDirectories(institution.client, { members, accounts: [], signal })
    return directory!.name
  }

  async #queueLetter(account: string, arrival: Arrival, keeper: string): Promise<Arrival> {
    const context = this.#context
    const mailbox = (await context.service(MailAddresses).get(account))?.mailbox
    if (mailbox && Date.now() <= (arrival.letterUntilMs ?? 0)) {
      const portal = context.institution.member
      const letter = { ...mailbox, portal, account, kind: 'newKeeper', keeper } as const
      // The name leaves out the account, so a person with several gets one message.
      const name = `newKeeper ${mailbox.address} ${arrival.proposal}`
      const item = { work: { to: 'server', letter }, accounts: [account] } as const
      await context.service(MailQueue).add(name, item)
    }
    return { ...arrival, letterUntilMs: undefined }
  }
}

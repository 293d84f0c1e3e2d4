/**
 * Keeps patients' SMART Health Links: the encrypted file, a passcode hash, and each opening.
 *
 * A link is live until it ends: it expires, is revoked, has too many openings or wrong passcodes,
 * loses its account's key, or may hold a record that was since erased or withdrawn.
 */
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { HealthLinkState } from '../../client/health-links/types.ts'
import type { Actor } from '../core/acting.ts'
import { forbidden, notFound, Refusal } from '../core/refusal.ts'
import type { Store } from '../core/store.ts'
import type { NetworkMarks } from '../rollback/network-marks.ts'
import { hasClosedSince, heightOf } from './closed-records.ts'

export interface StoredLink extends HealthLinkState {
  /** The key that made it. */
  readonly key: string
  /** How many suspensions the account had had. Release 0.3.0 stored none, and none was counted. */
  readonly resumptions?: number
  /** The height of her charts' last change before the link was made. Release 0.3.0 stored none. */
  readonly height?: number
  /** The passcode's hash. It is emptied when the link ends. */
  readonly hash: string
}

/** What the ledger says about an account now, as far as its links depend on it. */
export interface LinkStanding {
  /** The keys whose links may work now. */
  readonly keys: readonly string[]
  /** How many suspensions of the account have ended. Each ends the links that were made before. */
  readonly resumptions: number
  /** The chart logs of the account, and of those that are merged with it. */
  readonly logs: readonly ChartLog[]
}

export interface LinkParts {
  /** Each account's links. */
  readonly lists: Store<readonly StoredLink[]>
  /** Each link's encrypted file, by the link's id. */
  readonly files: Store<{ readonly account: string; readonly file: string }>
  /** Keeps a link ended, even if an older copy of the stores comes back. */
  readonly marks?: Pick<NetworkMarks, 'has' | 'add' | 'confirm'>
  /** Reads what the ledger says about an account now. Throws if the ledger cannot be asked. */
  standingOf(account: string): Promise<LinkStanding>
  nowMs(): number
}

type NewLink = Readonly<Record<'file' | 'salt' | 'passcode', string> & { validMs: number }>

const LIVE_MAX = 10
const LINKS_MAX = 100
const PASSCODE_ATTEMPTS_MAX = 10
const OPENINGS_MAX = 100
const RECIPIENT_MAX = 100
/** How long after its expiry a link's openings stay. */
const HISTORY_MS = 365 * 86_400_000
export const LIST_BYTES_MAX = LINKS_MAX * (1024 + OPENINGS_MAX * (64 + 3 * RECIPIENT_MAX))
const SCRYPT = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 }

export const newSecret = (): string => randomBytes(32).toString('base64url')

/** Normalizes a passcode. Phone keyboards add a space, and differ in how they compose accents. */
export const plainPasscode = (typed: string): string => typed.normalize('NFKC').trim()

const hashPasscode = (passcode: string, id: string): Promise<Buffer> =>
  new Promise((resolve, reject) =>
    scrypt(plainPasscode(passcode), id, 32, SCRYPT, (error, hash) =>
      error ? reject(error) : resolve(hash),
    ),
  )

const revocationKey = ({ id }: StoredLink): string => `health link ${id}`
const toPublicState = ({
  key: _key,
  hash: _hash,
  resumptions: _count,
  height: _height,
  ...state
}: StoredLink): HealthLinkState => state
/** Ends a link and drops its passcode's hash. One that has ended before keeps its first cause. */
const asEnded = (link: StoredLink, ended: NonNullable<StoredLink['ended']>): StoredLink => ({
  ended,
  ...link,
  hash: '',
})

/** One account's links, while its lock is held. Changes reach the store with the next `save`. */
class AccountLinks {
  readonly #dependencies: LinkParts
  readonly #account: string
  readonly #byId: Map<string, StoredLink>

  constructor(dependencies: LinkParts, account: string, stored: readonly StoredLink[] = []) {
    this.#dependencies = dependencies
    this.#account = account
    this.#byId = new Map(stored.map((link) => [link.id, link]))
  }

  get all(): StoredLink[] {
    return [...this.#byId.values()]
  }

  get(id: string): StoredLink | undefined {
    return this.#byId.get(id)
  }

  add(link: StoredLink): void {
    this.#byId.set(link.id, link)
  }

  drop(id: string): void {
    this.#byId.delete(id)
  }

  /** Stores the list with `changed` in it. A link that has ended loses its file. */
  async save(changed?: StoredLink): Promise<void> {
    const { lists, files, marks } = this.#dependencies
    if (changed !== undefined) {
      // A restored store cannot undo an expiry. Any other end needs a mark on the network.
      if (changed.ended && changed.ended !== 'expired') await marks?.add(revocationKey(changed))
      this.#byId.set(changed.id, changed)
      if (changed.ended) await files.delete(changed.id)
    }
    if (this.#byId.size > 0) await lists.put(this.#account, this.all)
    else await lists.delete(this.#account)
  }
}

export class HealthLinks {
  readonly #dependencies: LinkParts

  constructor(dependencies: LinkParts) {
    this.#dependencies = dependencies
  }

  /**
   * Creates a link, within the account's limits. A full list first drops an ended, unopened link.
   */
  create(
    { account, key }: Actor,
    { file, salt, passcode, validMs }: NewLink,
  ): Promise<HealthLinkState> {
    const { files, standingOf, nowMs } = this.#dependencies
    return this.#withCurrentLinks(account, async (links) => {
      const { keys, resumptions, logs } = await standingOf(account)
      if (!keys.includes(key)) throw forbidden('the account is closed')
      // A link that was opened stays, so that new links cannot push its openings out.
      const endedUnopened = links.all.find(({ ended, openings }) => ended && openings.length === 0)
      if (links.all.length >= LINKS_MAX && endedUnopened) links.drop(endedUnopened.id)
      const live = links.all.filter(({ ended }) => !ended)
      if (links.all.length >= LINKS_MAX || live.length >= LIVE_MAX)
        throw new Refusal(409, 'HEALTH_LINK_TOO_MANY', 'the account has too many links')
      const id = newSecret()
      const createdMs = nowMs()
      const state = {
        id,
        salt,
        createdMs,
        untilMs: createdMs + validMs,
        wrongPasscodes: 0,
        openings: [],
      }
      links.add({
        ...state,
        key,
        resumptions,
        height: heightOf(logs),
        hash: (await hashPasscode(passcode, id)).toString('hex'),
      })
      // The list comes first, so that a crash leaves no file that a sweep would miss.
      await links.save()
      await files.put(id, { account, file })
      return state
    })
  }

  list(account: string): Promise<HealthLinkState[]> {
    return this.#withCurrentLinks(account, async (links) => links.all.map(toPublicState))
  }

  revoke(account: string, id: string): Promise<void> {
    return this.#withLockedLinks(account, async (links) => {
      const link = links.get(id)
      if (link === undefined) throw notFound()
      await links.save(asEnded(link, 'revoked'))
      await this.#dependencies.marks?.confirm()
    })
  }

  /**
   * Checks a passcode, and returns the file if it is right. The opening or wrong guess is stored
   * first.
   */
  open(
    id: string,
    name: string,
    passcode: string,
  ): Promise<{ file: string; createdMs: number } | { remainingAttempts: number }> {
    return this.#withLiveLink(id, async (link, file, save) => {
      const { wrongPasscodes, openings, hash, createdMs } = link
      if (openings.length >= OPENINGS_MAX) {
        await save(asEnded(link, 'used'))
        throw notFound()
      }
      // A request without a passcode costs no attempt.
      if (passcode === '') return { remainingAttempts: PASSCODE_ATTEMPTS_MAX - wrongPasscodes }
      if (!timingSafeEqual(await hashPasscode(passcode, id), Buffer.from(hash, 'hex'))) {
        const withWrongGuess = { ...link, wrongPasscodes: wrongPasscodes + 1 }
        await save(
          withWrongGuess.wrongPasscodes < PASSCODE_ATTEMPTS_MAX
            ? withWrongGuess
            : asEnded(withWrongGuess, 'locked'),
        )
        return { remainingAttempts: PASSCODE_ATTEMPTS_MAX - withWrongGuess.wrongPasscodes }
      }
      const oneLineName = name.replaceAll(/[\s\p{Cc}\p{Bidi_Control}]+/gu, ' ').trim()
      const recipient = oneLineName.slice(0, RECIPIENT_MAX).toWellFormed()
      await save({
        ...link,
        openings: [...openings, { timeMs: this.#dependencies.nowMs(), recipient }],
      })
      return { file, createdMs }
    })
  }

  /**
   * Returns a link's file without a passcode. Call it only for an opening that `open` has recorded.
   */
  file(id: string): Promise<string> {
    return this.#withLiveLink(id, async (_link, file) => file)
  }

  /** Deletes the files of links that have ended unnoticed, such as with a lost key. */
  async sweep(signal: AbortSignal): Promise<void> {
    for await (const [account] of this.#dependencies.lists.entries()) {
      signal.throwIfAborted()
      await this.list(account)
    }
  }

  /** Runs `task` on a link and its file, under the account's lock. Throws a 404 if it has ended. */
  async #withLiveLink<T>(
    id: string,
    task: (link: StoredLink, file: string, save: (link: StoredLink) => Promise<void>) => Promise<T>,
  ): Promise<T> {
    const found = await this.#dependencies.files.get(id)
    if (found === undefined) throw notFound()
    return this.#withCurrentLinks(found.account, async (links) => {
      const link = links.get(id)
      if (link === undefined || link.ended) throw notFound()
      return task(link, found.file, (changed) => links.save(changed))
    })
  }

  /** Ends the links that may no longer work, and then runs `task`. */
  #withCurrentLinks<T>(account: string, task: (links: AccountLinks) => Promise<T>): Promise<T> {
    const { standingOf, nowMs } = this.#dependencies
    return this.#withLockedLinks(account, async (links) => {
      const live = links.all.filter(({ ended }) => !ended)
      // The ledger is asked only if there is a link to check.
      const accountState = live.length > 0 ? await standingOf(account) : undefined
      for (const link of live) {
        const cause = await this.#findEnding(link, accountState!)
        if (cause !== undefined) await links.save(asEnded(link, cause))
      }
      const pastHistory = links.all.filter(({ untilMs }) => untilMs + HISTORY_MS <= nowMs())
      for (const { id } of pastHistory) links.drop(id)
      if (pastHistory.length > 0) await links.save()
      return task(links)
    })
  }

  /** Returns why a link must end now, if it must. */
  async #findEnding(link: StoredLink, accountState: LinkStanding): Promise<StoredLink['ended']> {
    const { nowMs, marks } = this.#dependencies
    const { untilMs, key, resumptions = 0, height } = link
    if (untilMs <= nowMs()) return 'expired'
    if (resumptions !== accountState.resumptions || !accountState.keys.includes(key))
      return 'account'
    if (await marks?.has(revocationKey(link))) return 'revoked'
    if (height !== undefined && hasClosedSince(accountState.logs, height)) return 'record'
    return undefined
  }

  /** Runs `task` on the account's links, under a lock so that parallel guesses all count. */
  #withLockedLinks<T>(account: string, task: (links: AccountLinks) => Promise<T>): Promise<T> {
    const { lists } = this.#dependencies
    return lists.exclusive(account, async () =>
      task(new AccountLinks(this.#dependencies, account, await lists.get(account))),
    )
  }
}

/** Keeps patients' SMART Health Links: the encrypted file, a passcode hash, and each opening. */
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
  /** The account's count when it was made. Release 0.3.0 stored none, and none was counted. */
  readonly resumptions?: number
  /** Of her charts' last change before it was made. Release 0.3.0 stored none. */
  readonly height?: number
  /** Empty once it has ended. */
  readonly hash: string
}

export interface LinkStanding {
  /** The keys whose links may work now. */
  readonly keys: readonly string[]
  /** How many suspensions of the account have ended. Each ends the links that were made before. */
  readonly resumptions: number
  /** Of the account, and of those that are merged with it. */
  readonly logs: readonly ChartLog[]
}

export interface LinkParts {
  /** By account. */
  readonly lists: Store<readonly StoredLink[]>
  /** By the link's id. */
  readonly files: Store<{ readonly account: string; readonly file: string }>
  /** Keeps a link ended, even if an older copy of the stores comes back. */
  readonly marks?: Pick<NetworkMarks, 'has' | 'add' | 'confirm'>
  /** Throws if the ledger cannot be asked. */
  standingOf(account: string): Promise<LinkStanding>
  nowMs(): number
}

type NewLink = Readonly<Record<'file' | 'salt' | 'passcode', string> & { validMs: number }>

const LIVE_MAX = 10
const LINKS_MAX = 100
const ATTEMPTS = 10
const OPENINGS_MAX = 100
const RECIPIENT_MAX = 100
/** How long after its expiry a link's openings stay. */
const HISTORY_MS = 365 * 86_400_000
export const LIST_BYTES_MAX = LINKS_MAX * (1024 + OPENINGS_MAX * (64 + 3 * RECIPIENT_MAX))
const SCRYPT = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 }

export const newSecret = (): string => randomBytes(32).toString('base64url')

/** Phone keyboards add a space, and differ in how they compose accents. */
export const plainPasscode = (typed: string): string => typed.normalize('NFKC').trim()

const hashOf = (passcode: string, id: string): Promise<Buffer> =>
  new Promise((resolve, reject) =>
    scrypt(plainPasscode(passcode), id, 32, SCRYPT, (error, hash) =>
      error ? reject(error) : resolve(hash),
    ),
  )

const markOf = ({ id }: StoredLink): string => `health link ${id}`
const stateOf = ({
  key: _key,
  hash: _hash,
  resumptions: _count,
  height: _height,
  ...state
}: StoredLink): HealthLinkState => state
const end = (link: StoredLink, ended: NonNullable<StoredLink['ended']>): StoredLink => ({
  ended,
  ...link,
  hash: '',
})

export class HealthLinks {
  readonly #parts: LinkParts

  constructor(parts: LinkParts) {
    this.#parts = parts
  }

  create(
    { account, key }: Actor,
    { file, salt, passcode, validMs }: NewLink,
  ): Promise<HealthLinkState> {
    const { files, standingOf, nowMs } = this.#parts
    return this.#change(account, async (links) => {
      const { keys, resumptions, logs } = await standingOf(account)
      if (!keys.includes(key)) throw forbidden('the account is closed')
      // A link that was opened stays, so that new links cannot push its openings out.
      const unused = [...links.values()].find(({ ended, openings }) => ended && !openings[0])
      if (links.size >= LINKS_MAX && unused) links.delete(unused.id)
      const live = [...links.values()].filter(({ ended }) => !ended)
      if (links.size >= LINKS_MAX || live.length >= LIVE_MAX)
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
      links.set(id, {
        ...state,
        key,
        resumptions,
        height: heightOf(logs),
        hash: (await hashOf(passcode, id)).toString('hex'),
      })
      // The list comes first, so that a crash leaves no file that a sweep would miss.
      await this.#save(account, links)
      await files.put(id, { account, file })
      return state
    })
  }

  list(account: string): Promise<HealthLinkState[]> {
    return this.#change(account, async (links) => [...links.values()].map(stateOf))
  }

  revoke(account: string, id: string): Promise<void> {
    return this.#locked(account, async (links) => {
      const link = links.get(id)
      if (link === undefined) throw notFound()
      await this.#save(account, links, end(link, 'revoked'))
      await this.#parts.marks?.confirm()
    })
  }

  /** The opening, or the wrong guess, is on disk before this resolves. */
  open(
    id: string,
    name: string,
    passcode: string,
  ): Promise<{ file: string; createdMs: number } | { remainingAttempts: number }> {
    return this.#withLive(id, async (link, file, save) => {
      const { wrongPasscodes, openings, hash, createdMs } = link
      if (openings.length >= OPENINGS_MAX) {
        await save(end(link, 'used'))
        throw notFound()
      }
      if (passcode === '') return { remainingAttempts: ATTEMPTS - wrongPasscodes }
      if (!timingSafeEqual(await hashOf(passcode, id), Buffer.from(hash, 'hex'))) {
        const counted = { ...link, wrongPasscodes: wrongPasscodes + 1 }
        await save(counted.wrongPasscodes < ATTEMPTS ? counted : end(counted, 'locked'))
        return { remainingAttempts: ATTEMPTS - counted.wrongPasscodes }
      }
      const plain = name.replaceAll(/[\s\p{Cc}\p{Bidi_Control}]+/gu, ' ').trim()
      const recipient = plain.slice(0, RECIPIENT_MAX).toWellFormed()
      await save({ ...link, openings: [...openings, { timeMs: this.#parts.nowMs(), recipient }] })
      return { file, createdMs }
    })
  }

  /** Only for someone whose opening is recorded. */
  file(id: string): Promise<string> {
    return this.#withLive(id, async (_link, file) => file)
  }

  /** Deletes the files of links that have ended unnoticed, such as with a lost key. */
  async sweep(signal: AbortSignal): Promise<void> {
    for await (const [account] of this.#parts.lists.entries()) {
      signal.throwIfAborted()
      await this.list(account)
    }
  }

  async #withLive<T>(
    id: string,
    task: (link: StoredLink, file: string, save: (link: StoredLink) => Promise<void>) => Promise<T>,
  ): Promise<T> {
    const found = await this.#parts.files.get(id)
    if (found === undefined) throw notFound()
    return this.#change(found.account, async (links) => {
      const link = links.get(id)
      if (link === undefined || link.ended) throw notFound()
      return task(link, found.file, (changed) => this.#save(found.account, links, changed))
    })
  }

  /** Ends the links that may no longer work, and then runs `task`. */
  #change<T>(account: string, task: (links: Map<string, StoredLink>) => Promise<T>): Promise<T> {
    const { standingOf, nowMs, marks } = this.#parts
    return this.#locked(account, async (links) => {
      const live = [...links.values()].filter(({ ended }) => !ended)
      const standing = live.length > 0 ? await standingOf(account) : undefined
      const isUpheld = ({ key, resumptions = 0 }: StoredLink): boolean =>
        resumptions === standing?.resumptions && standing.keys.includes(key)
      for (const link of live) {
        if (link.untilMs <= nowMs()) await this.#save(account, links, end(link, 'expired'))
        else if (!isUpheld(link)) await this.#save(account, links, end(link, 'account'))
        else if (await marks?.has(markOf(link)))
          await this.#save(account, links, end(link, 'revoked'))
        else if (link.height !== undefined && hasClosedSince(standing!.logs, link.height))
          await this.#save(account, links, end(link, 'record'))
      }
      const old = [...links.values()].filter(({ untilMs }) => untilMs + HISTORY_MS <= nowMs())
      for (const { id } of old) links.delete(id)
      if (old.length > 0) await this.#save(account, links)
      return task(links)
    })
  }

  /** One task at a time for each account, so that parallel guesses all count. */
  #locked<T>(account: string, task: (links: Map<string, StoredLink>) => Promise<T>): Promise<T> {
    const { lists } = this.#parts
    return lists.exclusive(account, async () =>
      task(new Map((await lists.get(account))?.map((link) => [link.id, link]))),
    )
  }

  async #save(
    account: string,
    links: Map<string, StoredLink>,
    changed?: StoredLink,
  ): Promise<void> {
    const { lists, files, marks } = this.#parts
    if (changed?.ended && changed.ended !== 'expired') await marks?.add(markOf(changed))
    if (changed) links.set(changed.id, changed)
    if (changed?.ended) await files.delete(changed.id)
    await (links.size > 0 ? lists.put(account, [...links.values()]) : lists.delete(account))
  }
}

/**
 * Stores the aliases of each chart. An alias is the id that a client chose for a resource.
 *
 * They are kept in pages, so that adding one does not rewrite the others. A chart's key is its
 * prefix, the first half of its account. That entry holds the newest aliases and the number of full
 * pages. `PREFIX/N` holds page N, which never changes and so is cached.
 */
import { LRUCache } from 'lru-cache'
import type { CachedStore } from '../core/cached-store.ts'

/** `SPACE Type/id` → alias. */
export type AliasPage = Readonly<Record<string, string>>
export type AliasStore = CachedStore<string | AliasPage>

export interface AliasList {
  get(name: string): string | undefined
  all(): [name: string, alias: string][]
}

interface FullPages {
  count: number
  readonly aliases: Map<string, string>
}

const PAGE_ALIASES = 128
/**
 * The size of the cache, in aliases of about 200 bytes. A chart counts for at most a quarter of it,
 * so that a larger one stays cached.
 */
const CACHED_ALIASES = 400_000

/** Reads and changes the lists. The caller must not run two changes of one prefix at once. */
export class AliasLists {
  readonly #openStore: () => Promise<AliasStore>
  readonly #cache = new LRUCache<string, FullPages>({
    maxSize: CACHED_ALIASES,
    sizeCalculation: ({ aliases }) => Math.min(1 + aliases.size, CACHED_ALIASES / 4),
  })

  constructor(open: () => Promise<AliasStore>) {
    this.#openStore = open
  }

  async read(prefix: string): Promise<AliasList> {
    const { count, newest } = await this.#readHead(prefix)
    const older = await this.#fullPages(prefix, count)
    // Looking a built string up in an object would intern it, so a Map is used.
    const recent = new Map(Object.entries(newest))
    return {
      get: (name) =>
        recent.size + older.size === 0 ? undefined : (recent.get(name) ?? older.get(name)),
      all: () => [...new Map([...older, ...recent])],
    }
  }

  /** Adds aliases to the chart's newest ones, and stores those as a page once they fill one. */
  async add(prefix: string, added: AliasPage): Promise<void> {
    const store = await this.#openStore()
    const { count, newest } = await this.#readHead(prefix)
    const page = { ...newest, ...added }
    const isFull = Object.keys(page).length >= PAGE_ALIASES
    if (!isFull) return store.put(prefix, count === 0 ? page : { ...page, pages: `${count}` })
    // Erasure finds pages through the prefix's entry, also one that a crash has left uncounted. So
    // that entry must exist before the first page does.
    if (count === 0 && Object.keys(newest).length === 0) await store.put(prefix, {})
    await store.put(`${prefix}/${count}`, page)
    await store.put(prefix, { pages: `${count + 1}` })
  }

  async delete(prefix: string): Promise<void> {
    const store = await this.#openStore()
    const { count } = await this.#readHead(prefix)
    for (let page = 0; page <= count; page++) await store.delete(`${prefix}/${page}`)
    await store.delete(prefix)
    this.#cache.delete(prefix)
  }

  /** Returns the aliases of a chart's full pages, and reads only the pages that are not cached. */
  async #fullPages(prefix: string, count: number): Promise<ReadonlyMap<string, string>> {
    if (count === 0) return new Map()
    const full = this.#cache.get(prefix) ?? { count: 0, aliases: new Map<string, string>() }
    while (full.count < count) {
      const next = full.count
      const page = await this.#readPage(`${prefix}/${next}`)
      // Another request may have added the page meanwhile, and it must not be counted twice.
      if (full.count !== next) continue
      for (const [name, alias] of Object.entries(page)) full.aliases.set(name, alias)
      full.count++
      // The cache takes a new size only with a new value, so the entry is removed first.
      this.#cache.delete(prefix)
      this.#cache.set(prefix, full)
    }
    return full.aliases
  }

  /** Reads the prefix's own entry: the number of full pages, and the aliases in none of them. */
  async #readHead(prefix: string): Promise<{ readonly count: number; readonly newest: AliasPage }> {
    const { pages = '0', ...newest } = await this.#readPage(prefix)
    return { count: Number(pages), newest }
  }

  async #readPage(key: string): Promise<AliasPage> {
    const store = await this.#openStore()
    return ((await store.get(key)) ?? {}) as AliasPage
  }
}

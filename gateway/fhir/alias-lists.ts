/**
 * The aliases of each chart, in pages, so that adding one does not rewrite the others. An account's
 * prefix holds the newest aliases and the number of full pages. `PREFIX/N` holds page N, which never
 * changes and so is cached.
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
  readonly #open: () => Promise<AliasStore>
  readonly #cache = new LRUCache<string, FullPages>({
    maxSize: CACHED_ALIASES,
    sizeCalculation: ({ aliases }) => Math.min(1 + aliases.size, CACHED_ALIASES / 4),
  })

  constructor(open: () => Promise<AliasStore>) {
    this.#open = open
  }

  async read(prefix: string): Promise<AliasList> {
    const { count, newest } = await this.#head(prefix)
    const older = await this.#fullPages(prefix, count)
    // Looking a built string up in an object would intern it, so a Map is used.
    const recent = new Map(Object.entries(newest))
    return {
      get: (name) =>
        recent.size + older.size === 0 ? undefined : (recent.get(name) ?? older.get(name)),
      all: () => [...new Map([...older, ...recent])],
    }
  }

  async add(prefix: string, added: AliasPage): Promise<void> {
    const store = await this.#open()
    const { count, newest } = await this.#head(prefix)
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
    const store = await this.#open()
    const { count } = await this.#head(prefix)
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
      const page = await this.#page(`${prefix}/${next}`)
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

  async #head(prefix: string): Promise<{ readonly count: number; readonly newest: AliasPage }> {
    const { pages = '0', ...newest } = await this.#page(prefix)
    return { count: Number(pages), newest }
  }

  async #page(key: string): Promise<AliasPage> {
    const store = await this.#open()
    return ((await store.get(key)) ?? {}) as AliasPage
  }
}

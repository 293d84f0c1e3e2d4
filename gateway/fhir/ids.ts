/** The ids of the FHIR API, and the charts that they lead to (docs/integrators/fhir-api.md). */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { groupBy } from '../../primitives/group-by.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import type { Store } from '../core/store.ts'
import { chartHeadOf, subjectOfPrefix, subjectOfRecord } from './ledger.ts'

/** An account id or a record id in hex. */
export const isLedgerId = (id: string): boolean => /^[0-9a-f]{64}$/.test(id)
export const isFhirId = (id: string): boolean => /^[A-Za-z0-9.-]{1,64}$/.test(id)

/** The first 16 bytes of the account, in hex. */
export const prefixOf = (type: string, id: string): string =>
  type === 'Patient' ? id.slice(0, 32) : id.slice(32)

export interface Alias {
  readonly type: string
  readonly alias: string
  readonly id: string
}

/** `Type/id` → alias, for one chart. */
type ChartAliases = Readonly<Record<string, string>>

const CHART_BYTES_MAX = 32 * 1024 * 1024

/**
 * The ids that clients of this gateway chose. `Type/alias` holds the id. An account's prefix holds
 * all aliases of its chart, so that serving a chart reads one file.
 */
export class Aliases {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** On disk when this returns. */
  set(type: string, alias: string, id: string): Promise<void> {
    return this.setAll([{ type, alias, id }])
  }

  /** Much faster than `set` for many aliases. */
  async setAll(aliases: readonly Alias[]): Promise<void> {
    const store = await this.#store()
    const chosen = aliases.filter(({ alias, id }) => alias !== id)
    for (const [prefix, list] of groupBy(chosen, ({ type, id }) => prefixOf(type, id))) {
      await store.exclusive(prefix, async () => {
        // The chart's list comes first, because erasure finds the aliases through it.
        const added = Object.fromEntries(
          list.map(({ type, alias, id }) => [`${type}/${id}`, alias]),
        )
        await store.put(prefix, { ...(await this.ofChart(prefix)), ...added })
        for (let at = 0; at < list.length; at += 16) {
          const part = list.slice(at, at + 16)
          await Promise.all(part.map(({ type, alias, id }) => store.put(`${type}/${alias}`, id)))
        }
      })
    }
  }

  /** The id in hex. Undefined if the text is neither an alias nor in the form of an id. */
  async resolve(type: string, idOrAlias: string): Promise<string | undefined> {
    if (!isFhirId(idOrAlias)) return undefined
    const id = (await (await this.#store()).get(`${type}/${idOrAlias}`)) as string | undefined
    return id ?? (isLedgerId(idOrAlias) ? idOrAlias : undefined)
  }

  async ofChart(prefix: string): Promise<ChartAliases> {
    return ((await (await this.#store()).get(prefix)) ?? {}) as ChartAliases
  }

  /** An alias may be a patient number, so it must not outlive the chart. */
  async dropErased(): Promise<void> {
    const store = await this.#store()
    const prefixes: string[] = []
    for await (const [key] of store.entries()) if (!key.includes('/')) prefixes.push(key)
    for (const prefix of prefixes) {
      this.#context.signal.throwIfAborted()
      const subject = await subjectOfPrefix(this.#context, fromHex(prefix))
      if (subject === undefined || !(await chartHeadOf(this.#context, subject))?.erased) continue
      await store.exclusive(prefix, async () => {
        for (const [name, alias] of Object.entries(await this.ofChart(prefix))) {
          const [type, id] = name.split('/')
          if ((await store.get(`${type}/${alias}`)) === id) await store.delete(`${type}/${alias}`)
        }
        await store.delete(prefix)
      })
    }
  }

  #store(): Promise<Store<string | ChartAliases>> {
    return this.#context.store('aliases', CHART_BYTES_MAX)
  }
}

/**
 * The account whose chart an id or alias leads to. This is no access decision, and a Patient's
 * account may not exist. Never let a response show whether it was undefined.
 */
export async function subjectOf(
  context: GatewayContext,
  _caller: Caller,
  type: string,
  idOrAlias: string,
): Promise<Uint8Array | undefined> {
  const id = await context.service(Aliases).resolve(type, idOrAlias)
  if (id === undefined) return undefined
  return type === 'Patient' ? fromHex(id) : subjectOfRecord(context, fromHex(id))
}

/**
 * As `subjectOf`, but an id that leads nowhere gets an account that does not exist. The ledger then
 * refuses it as it refuses a withheld record, in an outage too.
 */
export async function locate(
  context: GatewayContext,
  type: string,
  idOrAlias: string,
): Promise<{ readonly id: string; readonly subject: Uint8Array }> {
  const nowhere = (): Uint8Array => context.secret(`nowhere ${type}/${idOrAlias.slice(0, 128)}`)
  const id = (await context.service(Aliases).resolve(type, idOrAlias)) ?? toHex(nowhere())
  if (type === 'Patient') return { id, subject: fromHex(id) }
  return { id, subject: (await subjectOfRecord(context, fromHex(id))) ?? nowhere() }
}

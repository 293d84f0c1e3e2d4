/** Spreads the patients of one bulk import over the cores, and leaves the main thread to requests. */
import { availableParallelism } from 'node:os'
import { extname } from 'node:path'
import { failureOf } from '../../../client/failed-call.ts'
import { Thread } from '../../../host/thread.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Labels } from '../../core/labeller.ts'
import { Aliases } from '../aliases.ts'
import { storeLines, type LineResult } from './store-lines.ts'
import { revive, ThreadHost } from './thread-host.ts'
import type { Storer, ThreadSettings } from './thread.ts'

/** A thread takes about as long to start as this many resources take to store. */
const LINES_PER_THREAD = 1000
/** The main thread has about a quarter of the work, so more would only wait for it. */
const USUAL_THREADS_MAX = 8
const MODULE = new URL(`./thread${extname(import.meta.filename)}`, import.meta.url)

/** All imports of a gateway share this number. */
class Spare {
  threads: number

  constructor({ config }: GatewayContext) {
    this.threads = config.importThreads ?? Math.min(availableParallelism(), USUAL_THREADS_MAX)
  }
}

export class ImportThreads {
  /** How many sets of lines the threads have stored, and how many the main thread. */
  readonly stored = { onThreads: 0, onMainThread: 0 }
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #ready = new Set<Thread<Storer>>()
  readonly #ending: Promise<void>[] = []

  constructor(context: GatewayContext, caller: Caller) {
    this.#context = context
    this.#caller = caller
  }

  get count(): number {
    return this.#ready.size
  }

  /** Takes as many spare threads as the lines are worth. The import goes on without one that fails. */
  async start(lines: number): Promise<void> {
    const spare = this.#context.service(Spare)
    const count = Math.min(spare.threads, Math.floor(lines / LINES_PER_THREAD))
    spare.threads -= count
    await Promise.all(Array.from({ length: count }, () => this.#startOne(spare)))
  }

  /** As `storeLines`. With `isOfPatient`, a thread tries first. */
  async store(
    lines: readonly Uint8Array[],
    isOfPatient: boolean,
    onEnrolled: (count: number) => void,
  ): Promise<LineResult[]> {
    const context = this.#context
    const caller = this.#caller
    const [idlest] = [...this.#ready].sort((a, b) => a.load - b.load)
    // A single write joins those that wait for its chart on the main thread.
    if (idlest !== undefined && isOfPatient && lines.length > 1) {
      const { enrolled, results } = await idlest.call('store', {
        lines,
        space: context.service(Aliases).spaceOf(caller),
        addresses: context.institution.addresses!.save(),
        operatorKey: context.institution.client.signer().signer.publicKey,
      })
      onEnrolled(enrolled)
      if (results !== undefined) {
        this.stored.onThreads++
        return results
      }
    }
    this.stored.onMainThread++
    return storeLines(context, caller, lines, onEnrolled)
  }

  /** The threads' caches hold patients' data, so none outlives its import. */
  async close(): Promise<void> {
    await Promise.all([...[...this.#ready].map((thread) => thread.close()), ...this.#ending])
  }

  async #startOne(spare: Spare): Promise<void> {
    const { logger, signal } = this.#context
    const host = new ThreadHost(this.#context, this.#caller)
    const thread = new Thread<Storer>(MODULE, undefined, { serves: host, revive })
    const warn = (error: unknown): void =>
      logger.warn(failureOf(error), 'a thread of a bulk import failed')
    const stop = (): void => void thread.call('stop').catch(warn)
    this.#ending.push(
      thread.exited.then(() => {
        signal.removeEventListener('abort', stop)
        this.#ready.delete(thread)
        spare.threads++
        return host.abandon()
      }),
    )
    try {
      await thread.call('open', this.#settings())
      signal.addEventListener('abort', stop)
      this.#ready.add(thread)
    } catch (error) {
      warn(error)
      await thread.close()
    }
  }

  #settings(): ThreadSettings {
    const { config, opening, term } = this.#context
    const { file: _file, ...plain } = config
    const { grant, purpose, details, client } = this.#caller
    const { profile, scope } = grant
    return {
      config: plain,
      opening: opening!(),
      lists: this.#context.service(Labels).lists,
      term: term && { id: term.id, deadline: term.deadline },
      caller: { grant: { profile, scope }, purpose, details, id: client.signer().id },
    }
  }
}

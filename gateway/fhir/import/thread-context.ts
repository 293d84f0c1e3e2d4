/**
 * The gateway as a thread of a bulk import sees it. Locks, aliases, the journal and inquiries are
 * the main thread's. Any other shared state throws `NeedsMainThread`, so none can go stale here.
 */
import { failureOf } from '../../../client/failed-call.ts'
import type { Peer } from '../../../host/thread.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import type { LabelLists } from '../../../interop/labels/lists.ts'
import type { GatewayConfig } from '../../config/config.ts'
import { GatewayContext, type ContextParts } from '../../core/context.ts'
import { Labels } from '../../core/labeller.ts'
import { Aliases } from '../aliases.ts'
import { Settled } from '../ledger.ts'
import { mayBeUnfiled, Unfiled } from '../unfiled.ts'
import { Inquiries } from '../write/inquiries.ts'
import { Journal } from '../write/journal.ts'
import type { ThreadHost } from './thread-host.ts'

export class NeedsMainThread extends Error {}

export function needMainThread(): never {
  throw new NeedsMainThread('this needs the main thread')
}

type Host = Peer<ThreadHost>

async function within<T>(
  host: Host,
  entering: Promise<number>,
  task: () => Promise<T>,
): Promise<T> {
  const section = await entering
  let isDone = false
  try {
    const result = await task()
    isDone = true
    return result
  } finally {
    await host.call('leave', section, isDone)
  }
}

export class ThreadContext extends GatewayContext {
  /** The caller's id space, as the main thread knew it when it last gave work. */
  space = ''
  readonly #services = new Map<unknown, unknown>()

  constructor(
    config: GatewayConfig,
    parts: Pick<ContextParts, 'institution' | 'rpc' | 'term'>,
    host: Host,
    lists: readonly LabelLists[],
  ) {
    const log = (level: Parameters<ThreadHost['log']>[0]) => (fields: object, phrase: string) => {
      const { error, ...rest } = fields as { readonly error?: unknown }
      // An error would lose its code on the way, and the phrase must arrive whatever the fields are.
      const sent = error === undefined ? rest : { ...rest, ...failureOf(error) }
      void host.call('log', level, sent, phrase).catch(() => host.call('log', level, {}, phrase))
    }
    super(config, {
      ...parts,
      masterKey: new Uint8Array(0),
      logger: { debug: log('debug'), info: log('info'), warn: log('warn'), error: log('error') },
      locks: { run: (key, task) => within(host, host.call('lock', key), task) },
    })
    this.#offer(Settled, new Settled())
    this.#offer(Labels, { labeller: createLabeller({ lists }) })
    this.#offer(Journal, {
      cover: (changes, task) => within(host, host.call('cover', changes), task),
    })
    this.#offer(Aliases, {
      spaceOf: () => this.space,
      resolve: (_caller, ...args) => host.call('resolve', ...args),
      isShared: (_caller, ...args) => host.call('isShared', ...args),
      memoKey: () => host.call('memoKey'),
      setAll: (_caller, ...args) => host.call('setAll', ...args),
    })
    this.#offer(Inquiries, {
      search: (_caller, ...args) => host.call('search', ...args),
      checkIdentity: (_caller, ...args) => host.call('checkIdentity', ...args),
      countMismatch: (_caller, ...args) => host.call('countMismatch', ...args),
    })
    this.#offer(Unfiled, {
      find: async (_caller, type, name) =>
        mayBeUnfiled(type) && (await host.call('isUnfiled', type, name))
          ? needMainThread()
          : undefined,
    })
  }

  override service<T>(Service: new (context: GatewayContext) => T): T {
    return (this.#services.get(Service) as T | undefined) ?? needMainThread()
  }

  override store(): never {
    return needMainThread()
  }

  override secret(): never {
    return needMainThread()
  }

  #offer<T extends object>(Service: new (context: GatewayContext) => T, part: Partial<T>): void {
    const get = (target: object, name: string | symbol): unknown =>
      Reflect.get(target, name) ?? needMainThread()
    this.#services.set(Service, new Proxy(part, { get }))
  }
}

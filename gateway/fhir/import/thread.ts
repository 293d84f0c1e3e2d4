/** A thread of a bulk import. It has its own connections to the nodes and the custodian. */
import type { Account } from '../../../client/account.ts'
import { followOperatorKey } from '../../../institution/core/operator-rotation.ts'
import { lowerThreadPriority, serveThread } from '../../../host/thread.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import type { LabelLists } from '../../../interop/labels/lists.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import type { Caller } from '../../auth/caller.ts'
import { Scopes } from '../../auth/scopes.ts'
import type { GatewayConfig } from '../../config/config.ts'
import type { Opening } from '../../core/context.ts'
import { Term } from '../../database/lease.ts'
import { fencedInstitution } from '../../core/fence.ts'
import { storeLines, type LineResult } from './store-lines.ts'
import { needMainThread, NeedsMainThread, ThreadContext } from './thread-context.ts'
import { revive, type ThreadHost } from './thread-host.ts'

/** All as the gateway has loaded them, since their files may have changed. */
export interface ThreadSettings {
  readonly config: Omit<GatewayConfig, 'file'>
  readonly opening: Opening
  readonly lists: readonly LabelLists[]
  readonly term: Pick<Term, 'id' | 'deadline'> | undefined
  readonly caller: Pick<Caller, 'grant' | 'purpose' | 'details'> & { readonly id: Uint8Array }
}

export interface Work {
  readonly lines: readonly Uint8Array[]
  readonly space: string
  readonly addresses: string
  /** The public key with which the gateway signs now. */
  readonly operatorKey: Uint8Array
}

interface Done {
  enrolled: number
  results?: LineResult[]
}

let opened: { readonly context: ThreadContext; readonly caller: Caller }

const storer = {
  async open({ config, opening, lists, ...settings }: ThreadSettings): Promise<void> {
    const [own] = await Promise.all([openInstitution(...opening), loadValidator()])
    own.addresses!.configured = config.institutions
    const term = settings.term && new Term(settings.term.id, settings.term.deadline)
    const institution = term ? fencedInstitution(own, term) : own
    const [custodian, passphrase] = opening
    const parts = { institution, rpc: custodian.rpc, ...(term && { term }) }
    const context = new ThreadContext({ ...config, file: needMainThread }, parts, host, lists)
    const { logger, signal } = context
    context.spawn('operator key', () =>
      followOperatorKey({ config: custodian, passphrase }, { client: own.client, logger, signal }),
    )
    const { id, ...known } = settings.caller
    // The caller's key stays on the main thread, and so does every read in its name.
    const account: Account = {
      id,
      get signer() {
        return needMainThread()
      },
    }
    const client = context.clientOf(account)
    const scopes = new Scopes(known.grant.scope)
    opened = { context, caller: { ...known, client, scopes, recheck: needMainThread } }
  },

  /** Without `results`, the main thread must store these lines. */
  async store({ lines, space, addresses, operatorKey }: Work): Promise<Done> {
    const { context, caller } = opened
    const done: Done = { enrolled: 0 }
    // The key file holds the next key for a while before the gateway may use it.
    if (!equalBytes(operatorKey, context.institution.client.signer().signer.publicKey)) return done
    context.space = space
    context.institution.addresses!.load(addresses)
    try {
      done.results = await storeLines(context, caller, lines, (count) => (done.enrolled = count))
    } catch (error) {
      if (!(error instanceof NeedsMainThread)) throw error
    }
    return done
  },

  stop: (): Promise<void> => opened.context.stop(),
}

export type Storer = typeof storer

lowerThreadPriority()
const host = serveThread<ThreadHost>(storer, { revive })

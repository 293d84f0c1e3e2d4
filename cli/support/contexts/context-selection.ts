/** What a command needs of a saved context, and which context its options select. */
import { findContext, readContexts } from './context-file.ts'
import type { Context } from './context-file.ts'
import { explain, say } from '../output.ts'

export interface ContextNeeds {
  /** Who signs. `either` has no default: the user must say who acts. `anyone` has one. */
  readonly actor?: 'person' | 'institution' | 'either' | 'anyone'
  /** For a command that needs its actor only with some options. */
  readonly isActorNeeded?: (options: Readonly<Record<string, unknown>>) => boolean
  /** `one`: `--rpc` is one URL. `if named`: the command also works without nodes. */
  readonly nodes: 'all' | 'one' | 'if named'
}

/** The options that say which network a command talks to, and as whom. */
export interface ContextSelection {
  readonly context?: string
  readonly as?: string
  readonly rpc?: string | readonly string[]
  /** Set with a context's `rpc`. Nodes that `--rpc` names stay the only ones. */
  readonly addsAnnounced?: boolean
  readonly genesis?: string
  readonly wallet?: string
  readonly config?: string
  readonly passphraseFile?: string
}

/** A damaged file does not stop a command line that names its own network. */
export function selectedContext(given: ContextSelection): Context | undefined {
  try {
    return findContext(readContexts(), given.context)
  } catch (error) {
    const namesNetwork = (given.wallet ?? given.config ?? given.genesis ?? given.rpc) !== undefined
    if (!namesNetwork || (given.context ?? given.as) !== undefined) throw error
    say(`warning: no context is used: ${explain(error)}`)
    return undefined
  }
}

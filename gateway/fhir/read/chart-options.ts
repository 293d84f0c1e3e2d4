/** What a request tells each `Chart` about its token and its handling of failures. */
import type { ScopeLinks } from './scope-links.ts'
import type { Served } from './served.ts'

/** Applies a token's granular SMART scopes. A record that fails is treated as withheld. */
export interface ScopeFilter {
  /** Identifies the scopes, so that tokens with different ones share no cache. */
  readonly name: string
  /** Whether the scopes allow only some resources of this type. */
  limits(type: string): boolean
  admits(served: Pick<Served, 'type' | 'json'>): Promise<boolean>
}

export interface ChartOptions {
  /** Whether to use the cache in read-sessions.ts. */
  readonly usesSession: boolean
  /** The token does not cover this chart, so it reads as empty without asking the ledger. */
  readonly isClosed: boolean
  readonly filter: ScopeFilter | undefined
  readonly links: ScopeLinks | undefined
  /** Tags each opened resource with its hospital, if the response joins several charts. */
  readonly mark: (served: Served) => Promise<void>
  /** Handles a failed read. It rethrows the error, unless the response will report the gap. */
  readonly onFailure: (error: unknown) => undefined
}

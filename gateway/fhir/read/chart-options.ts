/** What a request tells each `Chart` about its token and its handling of failures. */
import type { ScopeLinks } from './scope-links.ts'
import type { Served } from './served.ts'

/** What a token's granular scopes leave of a chart. The rest is treated as withheld. */
export interface ScopeFilter {
  readonly name: string
  limits(type: string): boolean
  admits(served: Pick<Served, 'type' | 'json'>): Promise<boolean>
}

export interface ChartOptions {
  readonly usesSession: boolean
  /** It is empty, and the ledger is not asked. */
  readonly isClosed: boolean
  readonly filter: ScopeFilter | undefined
  readonly links: ScopeLinks | undefined
  readonly mark: (served: Served) => Promise<void>
  /** Throws, unless the answer will state the gap. */
  readonly onFailure: (error: unknown) => undefined
}

/** How officers see and approve one kind of request. */
import type { ComponentChildren, ComponentType } from 'preact'
import type { Client } from 'stele'
import type { ApprovalRequest } from 'stele/portal'

export interface CheckProps {
  readonly request: ApprovalRequest
  readonly onChange: () => void
  /** The field for the code. */
  readonly children: ComponentChildren
}

export interface RequestKind {
  title(request: ApprovalRequest): string
  facts(request: ApprovalRequest): (readonly [string, string])[]
  /** Adds warnings to the field for the code, or shows what must happen first. */
  readonly Check?: ComponentType<CheckProps>
  /** Whether the officer with this account can confirm the code, but cannot approve. */
  onlyConfirms?(request: ApprovalRequest, officer: string): boolean
  /** Signs the approval. The officer has typed the code of `request.keys`. */
  approve?(client: Client, request: ApprovalRequest): Promise<unknown>
}

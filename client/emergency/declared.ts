/** What a clinician learns of her emergency for one patient account. */
export interface Declaration {
  readonly id: Uint8Array
  readonly subject: Uint8Array
  /** The end of the access, in block time. */
  readonly untilMs: number
  readonly reviewDueMs: number
  /** The second step was taken. */
  readonly full: boolean
  /** False if the clinician's open emergency was used again. */
  readonly isNew: boolean
  /** Set if only the own node knows of it, because the network has been down since `sinceMs`. */
  readonly outage?: { readonly sinceMs: number; readonly accounts: readonly Uint8Array[] }
}

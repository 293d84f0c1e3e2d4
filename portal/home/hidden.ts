/** Finds the records that Home must not spell out, because a bystander may see the screen. */
import { toHex, type ChartResource } from 'stele'
import { readSensitivity } from 'stele/portal'
import type { Session } from '../app/session.ts'

export interface Hiding {
  isHidden(resource: ChartResource): boolean
  /** The labels of an account could not be read, so all its records are hidden. */
  readonly hasFailed: boolean
}

/**
 * Reads the ledger's labels, which opens no record. A descriptor has only the level at which its
 * record was stored, and the level may have risen since.
 */
export async function readHiding({ patientAccounts, ward }: Session): Promise<Hiding> {
  // Nodes show a limited representative no labels.
  const isLimited = ward !== undefined && (ward.level !== 'V' || ward.isRestricted)
  const accounts = isLimited ? [] : patientAccounts
  const { isSensitive, unread } = await readSensitivity(accounts)
  const failed = new Set(unread.map((subject) => toHex(subject)))
  return {
    isHidden: (resource) => failed.has(toHex(resource.subject)) || isSensitive(resource),
    hasFailed: failed.size > 0,
  }
}

/** How far a reader has seen the accounts of one person. */
import { equalBytes } from '../../primitives/bytes.ts'

export interface SeenAccount {
  readonly subject: Uint8Array
  /** The reader has seen the account as it was after this block. */
  readonly height: number
}

/**
 * Gives each subject its height. Heights are the ledger's, so an account that the reader has not had
 * before takes that of her latest opening of the person. Empty if there was none.
 */
export function withInherited(
  seen: readonly SeenAccount[],
  subjects: readonly Uint8Array[],
): SeenAccount[] {
  if (seen.length === 0) return []
  const latest = Math.max(...seen.map(({ height }) => height))
  return subjects.map((subject) => ({
    subject,
    height: seen.find((each) => equalBytes(each.subject, subject))?.height ?? latest,
  }))
}

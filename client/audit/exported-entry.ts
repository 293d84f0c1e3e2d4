/** One entry of an exported audit trail. */
import type { Requester } from './requesters.ts'
import type { DescribedEntry } from '../actions/audit/describe-audit.ts'

export interface ExportedEntry extends DescribedEntry {
  readonly chain: Uint8Array
  /** The institution that enrolled the patient. Null if the account could not be proven. */
  readonly source: Pick<Requester, 'member' | 'institution'> | null
}

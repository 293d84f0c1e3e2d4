/** Ends a command that stored records or identifiers by making them searchable. */
import { flushIndex } from '../../institution/ingest/flush-index.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { say } from './output.ts'

export async function flushOrWarn({ custodian }: Pick<Institution, 'custodian'>): Promise<void> {
  for (const warning of await flushIndex(custodian)) say(`warning: ${warning}`)
}

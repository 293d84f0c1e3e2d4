/** What nodes index about consents, and who may get a consent proven. */
import { equalBytes } from '../../primitives/bytes.ts'
import { consentEvents } from '../../primitives/calls/consent.ts'
import { decode, type Schema } from '../../primitives/codec.ts'
import { maySeeSubject } from '../identity/visibility.ts'
import type { IndexedEvent, IndexRow, ProofRight } from '../runtime/contract.ts'
import { consents } from './tables.ts'

/** Lists the transactions that changed a consent. */
export function indexRows({ name, data, transactionId }: IndexedEvent): IndexRow[] {
  if (name !== 'granted' && name !== 'amended' && name !== 'revoked') return []
  const { consent } = decode(consentEvents[name] as Schema<{ consent: Uint8Array }>, data)
  return [{ index: 'consentChange', owner: consent, value: transactionId }]
}

/** A consent is proven to its patient, the patient's institution and its grantee. */
export const proofRights: readonly ProofRight[] = [
  {
    table: consents,
    allows(reader, id, caller, nowMs) {
      const consent = reader.get(consents, id)
      if (consent === undefined) return false
      const { grantee } = consent.terms
      const isGrantee = grantee.kind === 'account' && equalBytes(grantee.value, caller.account)
      return isGrantee || maySeeSubject(reader, consent.patient, caller, nowMs)
    },
    // A suspended patient may still revoke, and needs the consents for that.
    whileSuspended: () => true,
  },
]

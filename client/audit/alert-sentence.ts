/** Words an alert as one sentence. */
import type { RpcAlert } from '../../primitives/rpc-types.ts'
import type { Requester } from './requesters.ts'
import { counted, requesterWords } from './sentence.ts'
import { regular } from './words.ts'

export function alertSentence(
  { kind, count, patients, sinceMs, timeMs }: RpcAlert,
  account: Uint8Array,
  requester: Requester | null,
): string {
  const whom = counted(patients.length, regular('patient'))
  const deed = {
    'bulk-reading': `was given access to the records of ${whom}`,
    'repeated-denials': `was refused ${count} times, for ${whom},`,
    'repeated-break-glass': `declared ${count} emergencies, for ${whom},`,
  }[kind]
  const minutes = Math.max(1, Math.ceil((timeMs - sinceMs) / 60_000))
  const span =
    minutes < 120 ? counted(minutes, regular('minute')) : `${Math.ceil(minutes / 60)} hours`
  return `${requesterWords(account, requester)} ${deed} within ${span}.`
}

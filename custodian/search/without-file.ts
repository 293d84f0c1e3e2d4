/** Tells a patient who never had a file from one whose file is lost, or is not yet recovered. */
import { followChartLog } from '../../client/charts/log-cache.ts'
import { provenAccount } from '../../client/charts/sources.ts'
import { copiedIdentity } from '../copied-identity.ts'
import type { Folder } from '../health/lost-patients.ts'
import { readMark } from '../health/recovery-mark.ts'
import type { PatientIdentity } from '../patient-identity.ts'
import type { ReadParts } from '../read-entries.ts'

/** What her chart's backup copies say, which may be nothing. Undefined if one does not open. */
export async function identityWithoutFile(
  parts: ReadParts & Folder,
  subject: Uint8Array,
): Promise<PatientIdentity | undefined> {
  const { client, signal, packs, directory, member } = parts
  const { chart } = await followChartLog(client, subject, { signal })
  const { identity, unread } = await copiedIdentity(parts, chart)
  if (unread.length === 0) return identity
  // An accepted loss would otherwise keep every identity check in the network due for ever.
  const mark = await readMark(directory)
  for (const { changedAt, pack } of unread)
    if (mark === 'unfinished' || changedAt > mark || (await packs.has(pack.pack))) return undefined
  const isInherited = (await provenAccount(client, subject, { signal })).member !== member
  return isInherited ? undefined : identity
}

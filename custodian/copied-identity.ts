/** Reads who a patient is from her chart's backup copies, for a custodian that lacks her file. */
import { entryContent } from '../client/packs/open-entries.ts'
import { toHex } from '../primitives/bytes.ts'
import { recordIdOf } from '../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../primitives/calls/chart-log.ts'
import { copiesOf, copiesToApply, COPY_BYTES_MAX, decodeCopy } from './backup-copy.ts'
import type { BackupCopy } from './backup-copy.ts'
import { decodePatientFile } from './patient-file.ts'
import { mergeIdentities, NO_IDENTITY, type PatientIdentity } from './patient-identity.ts'
import { findEntries, unlessDamaged, type ReadParts } from './read-entries.ts'

export interface CopiedIdentity {
  /** Empty if she never had a file. */
  readonly identity: PatientIdentity
  /** The copies that may say more, but whose key or blob is missing. */
  readonly unread: readonly ChartEntry[]
}

export async function copiedIdentity(parts: ReadParts, chart: Chart): Promise<CopiedIdentity> {
  const { client, signal } = parts
  const [copies, opened] = [copiesOf(chart), new Map<string, BackupCopy>()]
  const nameOf = (entry: ChartEntry): string => toHex(recordIdOf(chart, entry))
  for await (const { entry, open } of findEntries(parts, copies)) {
    const read = async (): Promise<BackupCopy> =>
      decodeCopy(await entryContent(client, open(), COPY_BYTES_MAX, { signal }))
    const copy = await read().catch(unlessDamaged)
    if (copy !== undefined) opened.set(nameOf(entry), copy)
  }
  const replaced = new Set([...opened.values()].flatMap(({ replaces }) => replaces.map(toHex)))
  return {
    identity: copiesToApply(chart, opened).reduce(
      (known, { file }) => mergeIdentities(decodePatientFile(file).identity, known),
      NO_IDENTITY,
    ),
    unread: copies.filter((entry) => !opened.has(nameOf(entry)) && !replaced.has(nameOf(entry))),
  }
}

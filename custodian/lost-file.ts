/** Makes a missing patient file again, from the chart's backup copies and the custodian's own keys. */
import { followChartLog } from '../client/charts/log-cache.ts'
import { provenAccount } from '../client/charts/sources.ts'
import { entryContent } from '../client/packs/open-entries.ts'
import { toHex } from '../primitives/bytes.ts'
import { recordIdOf } from '../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../primitives/calls/chart-log.ts'
import { SteleError } from '../primitives/error.ts'
import type { Logger } from '../primitives/ports.ts'
import { copiesOf, copiesToApply, COPY_BYTES_MAX, decodeCopy } from './backup-copy.ts'
import type { BackupCopy } from './backup-copy.ts'
import { readMark } from './health/recovery-mark.ts'
import type { CustodianKeys } from './master-key.ts'
import { decodePatientFile } from './patient-file.ts'
import { isEmptyIdentity, mergeIdentities, NO_IDENTITY } from './patient-identity.ts'
import { findEntries, unlessDamaged, type ReadParts } from './read-entries.ts'

export interface LostFileParts extends Omit<ReadParts, 'packs'> {
  readonly keys: Pick<CustodianKeys, 'directory' | 'packs' | 'patients' | 'requireNotErased'>
  readonly member: number
  readonly logger: Logger
}

/**
 * Does nothing for a patient who has a file, or never had one. Returns false if copies that may say
 * more wait for a recovery of their keys. Throws `KEY_STORE_DAMAGED` if one does not open although
 * its keys are here, because a later backup would replace it unread.
 */
export async function restoreLostFile(parts: LostFileParts, subject: Uint8Array): Promise<boolean> {
  const { client, keys, signal, logger } = parts
  const { chart } = await followChartLog(client, subject, { signal })
  const opened = await openCopies({ client, signal, packs: keys.packs }, chart)
  const unread = await unreadCopies(parts, chart, opened)
  for (const { pack } of unread) {
    if (!(await keys.packs.has(pack.pack))) continue
    const message = 'a patient file is missing, and its backup does not open'
    throw new SteleError({ code: 'KEY_STORE_DAMAGED', message })
  }
  const identity = copiesToApply(chart, opened).reduce(
    (known, { file }) => mergeIdentities(decodePatientFile(file).identity, known),
    NO_IDENTITY,
  )
  const check = (): Promise<void> => keys.requireNotErased(subject)
  if (!isEmptyIdentity(identity) && (await keys.patients.putIfMissing(subject, identity, check)))
    logger.warn({ account: toHex(subject) }, 'a missing patient file was restored from its backup')
  return unread.length === 0
}

/** By record id. */
async function openCopies(parts: ReadParts, chart: Chart): Promise<Map<string, BackupCopy>> {
  const [{ client, signal }, opened] = [parts, new Map<string, BackupCopy>()]
  for await (const { entry, open } of findEntries(parts, copiesOf(chart))) {
    const read = async (): Promise<BackupCopy> =>
      decodeCopy(await entryContent(client, open(), COPY_BYTES_MAX, { signal }))
    const copy = await read().catch(unlessDamaged)
    if (copy !== undefined) opened.set(toHex(recordIdOf(chart, entry)), copy)
  }
  return opened
}

/** Leaves out those that another replaces, and those whose loss the operator has accepted. */
async function unreadCopies(
  { client, keys, member, signal }: LostFileParts,
  chart: Chart,
  opened: ReadonlyMap<string, BackupCopy>,
): Promise<ChartEntry[]> {
  const replaced = [...opened.values()].flatMap(({ replaces }) => replaces.map(toHex))
  const known = new Set([...opened.keys(), ...replaced])
  const unread = copiesOf(chart).filter((entry) => !known.has(toHex(recordIdOf(chart, entry))))
  if (unread.length === 0) return unread
  const mark = await readMark(keys.directory)
  // A chart may have been inherited after the mark was set.
  const isOwn = (await provenAccount(client, chart.subject, { signal })).member === member
  return isOwn && mark !== 'unfinished'
    ? unread.filter(({ changedAt }) => changedAt > mark)
    : unread
}

/** Makes a missing patient file again, from the chart's backup copies and the custodian's own keys. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import { provenAccount } from '../../client/charts/sources.ts'
import { clientError } from '../../client/errors.ts'
import { entryContent } from '../../client/packs/open-entries.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { placeNumberOf, recordIdOf } from '../../primitives/calls/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/chart-log.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { copiesOf, copiesToApply, COPY_BYTES_MAX, decodeCopy, markDigest } from './backup-copy.ts'
import type { BackupCopy } from './backup-copy.ts'
import { unlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import { settledEnrollers } from './custody.ts'
import { readMark } from './recovery-mark.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { decodePatientFile } from '../../custodian-api/patients/patient-file.ts'
import { mergeIdentities, NO_IDENTITY } from '../../custodian-api/patients/patient-identity.ts'
import {
  findEntries,
  unlessDamaged,
  type ReadParts,
} from '../../institution/charts/read-entries.ts'

export interface LostFileParts extends Omit<ReadParts, 'packs'> {
  readonly keys: Pick<
    CustodianKeys,
    'directory' | 'packs' | 'patients' | 'requireNotErased' | 'tagKey'
  >
  readonly member: number
  readonly logger: Logger
}

export const backupUnread = (): SteleError =>
  new SteleError({
    code: 'KEY_STORE_DAMAGED',
    message: 'a patient file is missing, and the key of its backup is missing or damaged',
  })

/** Whether her file is missing, and may be in a backup. `ifUnknown` counts if the folder cannot tell. */
export async function mayHaveLostFile(
  keys: LostFileParts['keys'],
  subject: Uint8Array,
  ifUnknown: boolean,
): Promise<boolean> {
  if (await keys.patients.hasFile(subject)) return false
  const tagKey = await keys.tagKey(subject)
  if (tagKey === undefined) return ifUnknown
  return keys.patients.labels.read(subject, ({ mark, epoch, recovery }) =>
    mark
      ? mark.digest !== markDigest(tagKey, NO_IDENTITY)
      : ifUnknown || epoch !== '' || recovery.isPartial,
  )
}

/**
 * Does nothing for a patient who has a file, or never had one. Returns false if copies that may say
 * more wait for a recovery of their keys. Throws `CLIENT_CHUNK_UNAVAILABLE` or `KEY_STORE_DAMAGED` if
 * one does not open although its key file is here, because a later backup would replace it unread.
 */
export async function restoreLostFile(parts: LostFileParts, subject: Uint8Array): Promise<boolean> {
  const { client, keys, signal, logger } = parts
  const log = await followChartLog(client, subject, { signal }).catch((error: unknown) => {
    if (errorCode(error) !== 'RPC_NOT_FOUND') unlessBeforeUpgrade(error)
  })
  if (log === undefined) return true
  // The chart grows in place.
  const { chart } = log
  const copies = copiesOf(log.chart)
  const nameOf = (entry: ChartEntry): string => toHex(recordIdOf(chart, entry))
  const opened = await openCopies({ client, signal, packs: keys.packs }, copies, nameOf)
  const replaced = new Set([...opened.values()].flatMap(({ replaces }) => replaces.map(toHex)))
  const unread = copies.filter((each) => !opened.has(nameOf(each)) && !replaced.has(nameOf(each)))
  const awaited = await withoutAccepted(parts, log, unread)
  for (const { pack } of awaited) {
    if (await keys.packs.getIntact(pack.pack))
      throw clientError('CLIENT_CHUNK_UNAVAILABLE', { retryable: true })
    if (await keys.packs.has(pack.pack)) throw backupUnread()
  }
  // An unread copy may have corrected the ones before it.
  for (const each of copies)
    if (each.position < (unread.at(-1)?.position ?? 0)) opened.delete(nameOf(each))
  const identity = copiesToApply(chart, opened).reduce(
    (known, { file }) => mergeIdentities(decodePatientFile(file).identity, known),
    NO_IDENTITY,
  )
  const check = (): Promise<void> => keys.requireNotErased(subject)
  if (opened.size > 0 && (await keys.patients.putIfMissing(subject, identity, check)))
    logger.warn({ account: toHex(subject) }, 'a missing patient file was restored from its backup')
  return awaited.length === 0
}

async function openCopies(
  parts: ReadParts,
  copies: readonly ChartEntry[],
  nameOf: (entry: ChartEntry) => string,
): Promise<Map<string, BackupCopy>> {
  const { client, signal } = parts
  const opened = new Map<string, BackupCopy>()
  for await (const { entry, open } of findEntries(parts, copies)) {
    try {
      const copy = decodeCopy(await entryContent(client, open(), COPY_BYTES_MAX, { signal }))
      decodePatientFile(copy.file)
      opened.set(nameOf(entry), copy)
    } catch (error) {
      if (!/^(?:Z_|ERR_BUFFER_TOO_LARGE$|KEY_STORE_DAMAGED$)/.test(errorCode(error) ?? ''))
        unlessDamaged(error)
    }
  }
  return opened
}

/** Leaves out the copies whose loss the operator has accepted. */
async function withoutAccepted(
  { client, keys, member, signal }: LostFileParts,
  { chart: { subject }, lost }: ChartLog,
  unread: ChartEntry[],
): Promise<ChartEntry[]> {
  if (unread.length === 0) return unread
  const mark = await readMark(keys.directory)
  if (mark === 'unfinished') return unread
  // The mark may be older than an unfinished succession, so the ledger must then show the loss too.
  const { member: enroller } = await provenAccount(client, subject, { signal })
  const state = remoteState(client, 'final', { signal })
  const isSettled =
    enroller === member ||
    (await state.read((reader) => settledEnrollers(reader, member))).includes(enroller)
  const isAccepted = (copy: ChartEntry): boolean =>
    copy.changedAt <= mark && (isSettled || lost?.has(placeNumberOf(copy)) === true)
  return unread.filter((copy) => !isAccepted(copy))
}

/** Makes a missing patient file again, from the chart's backup copies and the custodian's own keys. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import { provenAccount } from '../../client/charts/sources.ts'
import { clientError } from '../../client/errors.ts'
import { entryContent } from '../../client/packs/open-entries.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { placeNumberOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import {
  listCopies,
  copiesToApply,
  COPY_BYTES_MAX,
  decodeCopy,
  identityDigest,
} from './backup-copy.ts'
import type { BackupCopy } from './backup-copy.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import { listEnrollersInFolder } from './custody.ts'
import { readRecoveryMark } from './recovery-mark.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { decodePatientFile } from '../../custodian-api/patients/patient-file.ts'
import { mergeIdentities, NO_IDENTITY } from '../../custodian-api/patients/patient-identity.ts'
import {
  findEntries,
  rethrowUnlessDamaged,
  type ReadParts,
} from '../../institution/charts/read-entries.ts'

/** The error codes of a copy that does not inflate, is too large, or holds no patient file. */
const UNDECODABLE_COPY = /^(?:Z_|ERR_BUFFER_TOO_LARGE$|KEY_STORE_DAMAGED$)/

export interface LostFileParts extends Omit<ReadParts, 'packs'> {
  readonly keys: Pick<
    CustodianKeys,
    'directory' | 'packs' | 'patients' | 'requireNotErased' | 'tagKey'
  >
  readonly member: number
  readonly logger: Logger
}

export const backupUnreadError = (): SteleError =>
  new SteleError({
    code: 'KEY_STORE_DAMAGED',
    message: 'a patient file is missing, and the key of its backup is missing or damaged',
  })

/**
 * Whether the patient's file is missing, and a backup may have it. `ifUnknown` is the answer when
 * the folder has no evidence either way.
 */
export async function mayHaveLostFile(
  keys: LostFileParts['keys'],
  subject: Uint8Array,
  ifUnknown: boolean,
): Promise<boolean> {
  if (await keys.patients.hasFile(subject)) return false
  const tagKey = await keys.tagKey(subject)
  if (tagKey === undefined) return ifUnknown
  return keys.patients.labels.read(subject, ({ mark, epoch, recovery }) => {
    // The last backup shows whether she had an identity.
    if (mark) return mark.digest !== identityDigest(tagKey, NO_IDENTITY)
    // A log that has started an epoch, or awaits a recovery, may have forgotten such a backup.
    return ifUnknown || epoch !== '' || recovery.isPartial
  })
}

/**
 * Writes a missing patient file from the backup copies that open. Does nothing for a patient who
 * has a file, or never had one. Returns false if copies that may say more wait for a recovery of
 * their keys. Throws `CLIENT_CHUNK_UNAVAILABLE` or `KEY_STORE_DAMAGED` if one does not open
 * although its key file is here, because a later backup would replace it unread.
 */
export async function restoreLostFile(
  services: LostFileParts,
  subject: Uint8Array,
): Promise<boolean> {
  const { client, keys, signal, logger } = services
  const log = await followChartLog(client, subject, { signal }).catch((error: unknown) => {
    if (errorCode(error) !== 'RPC_NOT_FOUND') rethrowUnlessBeforeUpgrade(error)
  })
  // The ledger has no chart for her, or no charts at all, so there is no backup to wait for.
  if (log === undefined) return true
  // The followed chart grows in place, so its copies are listed only once.
  const { chart } = log
  const copies = listCopies(log.chart)
  const recordHex = (entry: ChartEntry): string => toHex(recordIdOf(chart, entry))
  const opened = await openCopies({ client, signal, packs: keys.packs }, copies, recordHex)
  const replaced = new Set([...opened.values()].flatMap(({ replaces }) => replaces.map(toHex)))
  const unopenedCopies = copies.filter(
    (each) => !opened.has(recordHex(each)) && !replaced.has(recordHex(each)),
  )
  const awaitedCopies = await withoutAccepted(services, log, unopenedCopies)
  for (const { pack } of awaitedCopies) {
    if (await keys.packs.getIntact(pack.pack))
      throw clientError('CLIENT_CHUNK_UNAVAILABLE', { retryable: true })
    if (await keys.packs.has(pack.pack)) throw backupUnreadError()
  }
  // An unread copy may have corrected the ones before it, so those are not used.
  const lastUnreadPosition = unopenedCopies.at(-1)?.position ?? 0
  for (const each of copies) if (each.position < lastUnreadPosition) opened.delete(recordHex(each))
  const identity = copiesToApply(chart, opened).reduce(
    (mergedSoFar, { file }) => mergeIdentities(decodePatientFile(file).identity, mergedSoFar),
    NO_IDENTITY,
  )
  const check = (): Promise<void> => keys.requireNotErased(subject)
  if (opened.size > 0) {
    const isRestored = await keys.patients.putIfMissing(subject, identity, check)
    if (isRestored)
      logger.warn(
        { account: toHex(subject) },
        'a missing patient file was restored from its backup',
      )
  }
  return awaitedCopies.length === 0
}

/** Opens backup copies, and returns them by record id in hex. Damaged ones are left out. */
async function openCopies(
  services: ReadParts,
  copies: readonly ChartEntry[],
  recordHex: (entry: ChartEntry) => string,
): Promise<Map<string, BackupCopy>> {
  const { client, signal } = services
  const opened = new Map<string, BackupCopy>()
  for await (const { entry, open } of findEntries(services, copies)) {
    try {
      const copy = decodeCopy(await entryContent(client, open(), COPY_BYTES_MAX, { signal }))
      // This throws if the copy holds no valid patient file.
      decodePatientFile(copy.file)
      opened.set(recordHex(entry), copy)
    } catch (error) {
      if (!UNDECODABLE_COPY.test(errorCode(error) ?? '')) rethrowUnlessDamaged(error)
    }
  }
  return opened
}

/** Leaves out the copies whose loss the operator has accepted, which goes up to a block height. */
async function withoutAccepted(
  { client, keys, member, signal }: LostFileParts,
  { chart: { subject }, lost }: ChartLog,
  unopenedCopies: ChartEntry[],
): Promise<ChartEntry[]> {
  if (unopenedCopies.length === 0) return unopenedCopies
  const acceptedHeight = await readRecoveryMark(keys.directory)
  if (acceptedHeight === 'unfinished') return unopenedCopies
  // That acceptance may predate an unfinished succession, and then did not cover the inherited
  // charts. For those, the ledger must show the loss too.
  const { member: enroller } = await provenAccount(client, subject, { signal })
  const state = remoteState(client, 'final', { signal })
  const wasCovered =
    enroller === member ||
    (await state.read((reader) => listEnrollersInFolder(reader, member))).includes(enroller)
  const isAccepted = (copy: ChartEntry): boolean => {
    if (copy.changedAt > acceptedHeight) return false
    const isLostOnLedger = lost?.has(placeNumberOf(copy)) === true
    return wasCovered || isLostOnLedger
  }
  return unopenedCopies.filter((copy) => !isAccepted(copy))
}

/**
 * Destroys what a custodian holds of erased records, and of packs that were never registered.
 *
 * A pack is a batch of records, each in a numbered slot with its own key. An erasure with `all`
 * covers the whole account, which then keeps only a tombstone: short hashes, called blocks, by
 * which the patient is recognized again.
 */
import { toHex } from '../../primitives/bytes.ts'
import {
  erasesUnregistered,
  erasureKeys,
  UNREGISTERED_KEPT_MS,
} from '../../primitives/calls/erasures.ts'
import type { ErasureScope } from '../../primitives/calls/erasures.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { latestVersions } from './proven-erasures.ts'
import type { ProvenErasure, ProvenState } from './proven-erasures.ts'
import {
  blocksOf,
  fingerprintKeyOf,
  keyBlockOf,
  type Block,
} from '../../custodian-api/patients/tombstone-blocks.ts'
import { levelBlocks } from '../../custodian-api/labels/level-blocks.ts'
import { createTagDictionary } from '../../privacy/tags.ts'

export interface DestroyParts {
  readonly keys: CustodianKeys
  readonly state: ProvenState
  readonly logger: Logger
  readonly signal: AbortSignal
}

const NO_SLOTS: ReadonlySet<number> = new Set()
const PACKS_PER_PROOF = 512
/** Each clean-up also checks this many older packs: the ledger can lose one that it had. */
const RECHECKED_PACKS = 8_192

const damageReporter =
  (logger: Logger) =>
  (error: unknown): void =>
    logger.error({ error }, 'a file of the key store is damaged')

/** Carries out proven erasures. It can be repeated after a crash at any step. */
export async function destroyErased(
  services: DestroyParts,
  scopes: readonly ProvenErasure[],
): Promise<void> {
  const { keys, logger, signal } = services
  for (const { subject, all, packs, records, timeMs } of scopes) {
    signal.throwIfAborted()
    // This comes first, so that an import that is still running cannot store anything afterwards.
    if (all) await keys.markErased(subject)
    for (const { pack, slots } of packs) await keepOnly(services, pack, new Set(slots))
    // For a whole account, `destroyPatients` below destroys the rest.
    if (all) continue
    await destroyFormatOneKeys(services, subject, records)
    const wasFileDamaged = await keys.patients.forgetRecords(subject, records, timeMs)
    if (wasFileDamaged) {
      const message = 'an erasure deleted a damaged patient file; see stele custody recover'
      logger.error({ account: toHex(subject) }, message)
    }
  }
  await destroyLeftOverPacks(services, scopes)
  await destroyPatients(
    services,
    scopes.filter(({ all }) => all).map(({ subject }) => subject),
  )
  for (const store of keys.stores) await store.purge()
}

/** Destroys the keys of every version that these records have in the old format 1. */
async function destroyFormatOneKeys(
  { keys, state }: DestroyParts,
  subject: Uint8Array,
  records: readonly Uint8Array[],
): Promise<void> {
  const latestByRecord = await latestVersions(state.values, records)
  for (const [i, record] of records.entries()) {
    // One more, because a failed attempt to register the next version leaves its keys.
    for (let version = 1; version <= latestByRecord[i]! + 1; version++)
      await keys.sections.erase({ subject, record, version })
  }
}

/** Destroys a pack's keys except those of `sparedSlots`. A damaged key file is destroyed whole. */
async function keepOnly(
  { keys, logger }: DestroyParts,
  pack: Uint8Array,
  sparedSlots: ReadonlySet<number>,
): Promise<void> {
  try {
    await keys.packs.keepOnly(pack, sparedSlots)
  } catch (error) {
    if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
    // It is of no use to the custodian, but most of it could still be decrypted by hand.
    logger.error({ error }, 'a damaged key file held erased entries and is deleted')
    await keys.packs.keepOnly(pack, NO_SLOTS)
  }
}

/**
 * Destroys the keys of unregistered packs that these erasures cover, as a failed import leaves
 * them.
 */
async function destroyLeftOverPacks(
  { keys, state, logger, signal }: DestroyParts,
  scopes: readonly ErasureScope[],
): Promise<void> {
  const bySubject = Map.groupBy(scopes, ({ subject }) => toHex(subject))
  const candidates: { pack: Uint8Array; afterMs: number }[] = []
  for (const [subject, subjectErasures] of bySubject) {
    for await (const { id, note } of keys.packs.find(subject, damageReporter(logger))) {
      signal.throwIfAborted()
      const coveringErasure = subjectErasures.find((each) =>
        erasesUnregistered(each, BigInt(note.keptAtMs)),
      )
      if (coveringErasure !== undefined)
        candidates.push({ pack: id, afterMs: coveringErasure.timeMs })
    }
  }
  await destroyIfAbsent({ keys, state }, candidates)
}

/** Reads what her tombstone keeps of her tag key and identity. A damaged file stops no erasure. */
async function readIdentityBlocks(
  keys: CustodianKeys,
  subject: Uint8Array,
  onDamaged: (error: unknown) => void,
): Promise<Block[]> {
  try {
    const tagKey = await keys.tagKey(subject)
    if (tagKey === undefined) return []
    return [keyBlockOf(tagKey), ...blocksOf(await keys.patients.identity(subject))]
  } catch (error) {
    if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
    onDamaged(error)
    return []
  }
}

/** The levels that the chart's records pass on, for a patient who returns in a new account. */
async function readLevelBlocks(
  keys: CustodianKeys,
  subject: Uint8Array,
  onDamaged: (error: unknown) => void,
): Promise<Block[]> {
  try {
    const tagKey = await keys.tagKey(subject)
    if (tagKey === undefined) return []
    const levels = await keys.patients.labels.read(subject, ({ graph }) => graph.closedTerms())
    return levelBlocks(fingerprintKeyOf(createTagDictionary(tagKey)), levels)
  } catch (error) {
    if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
    onDamaged(error)
    return []
  }
}

/**
 * Leaves a tombstone for each account, and destroys all else that is kept under it, also for
 * another institution's patient.
 */
async function destroyPatients(
  { keys, logger, signal }: DestroyParts,
  subjects: readonly Uint8Array[],
): Promise<void> {
  if (subjects.length === 0) return
  const onDamaged = damageReporter(logger)
  for (const subject of subjects) {
    signal.throwIfAborted()
    const blocks = await readIdentityBlocks(keys, subject, onDamaged)
    await keys.tombstones.add(
      subject,
      blocks.concat(await readLevelBlocks(keys, subject, onDamaged)),
    )
    await keys.eraseSections(subject, onDamaged)
  }
  for await (const { id: card } of keys.enrolments.find(subjects.map(toHex), onDamaged))
    await keys.enrolments.delete(card)
  await keys.reviews.erase(subjects, onDamaged)
  await keys.patients.erase(subjects, onDamaged)
  for (const subject of subjects) await keys.deleteTagKey(subject)
}

/** Destroys the keys of packs that the ledger still lacks a day after they came. Returns how many. */
export async function destroyAbandoned(
  services: DestroyParts,
  nowMs: number,
  rechecked = RECHECKED_PACKS,
): Promise<number> {
  const candidates: { pack: Uint8Array; afterMs: number }[] = []
  const { unconfirmed } = services.keys.packs
  let destroyed = 0
  unconfirmed.flagNext(rechecked)
  for await (const { id, note } of unconfirmed.flagged(damageReporter(services.logger))) {
    services.signal.throwIfAborted()
    const afterMs = note.keptAtMs + UNREGISTERED_KEPT_MS
    if (afterMs > nowMs) continue
    candidates.push({ pack: id, afterMs })
    if (candidates.length === PACKS_PER_PROOF)
      destroyed += await destroyIfAbsent(services, candidates.splice(0))
  }
  return destroyed + (await destroyIfAbsent(services, candidates))
}

/**
 * Destroys the keys of the packs that the ledger provably lacks, and returns how many. Absence
 * counts only in a block from `afterMs` on: an older state lacks registered packs too.
 */
async function destroyIfAbsent(
  { keys, state }: Pick<DestroyParts, 'keys' | 'state'>,
  candidates: readonly { readonly pack: Uint8Array; readonly afterMs: number }[],
): Promise<number> {
  const rows = await state.values(candidates.map(({ pack }) => erasureKeys.pack(pack)))
  let destroyed = 0
  for (const [i, { pack, afterMs }] of candidates.entries()) {
    const isRegistered = rows[i] !== undefined
    await keys.packs.unconfirmed.unflagIf(pack, async () => isRegistered)
    if (isRegistered) continue
    const absentAtMs = await state.absentAtMs(erasureKeys.pack(pack))
    if (absentAtMs === undefined || absentAtMs < afterMs) continue
    await keys.packs.keepOnly(pack, NO_SLOTS)
    destroyed++
  }
  return destroyed
}

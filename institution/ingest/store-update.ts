/**
 * Stores converted messages or documents in their patient's chart. An HL7 v2 message of the feed
 * takes this path, once its patient is known.
 *
 * In the gateway:
 *
 * 1. `storeUpdate`, or `storeUpdates` for several, calls `offerToCustodian` in this file.
 * 2. `inCustodian` (updates/in-custodian.ts) sends the request `applyMessage`.
 *
 * In the custodian, which may read the stored records:
 *
 * 3. `serveUpdate` (updates/serve.ts) receives the request.
 * 4. `applyMessageAfterMoves` (updates/late-messages.ts) picks the chart, since a visit may have
 *    moved to another patient.
 * 5. `applyMessages` (updates/apply-message.ts) takes the messages that may share one pack.
 * 6. `storeDrafts` (updates/apply-updates.ts) opens the chart and runs steps 7 and 8. It repeats
 *    them if another writer comes between.
 * 7. `draftUpdate` (updates/drafts.ts) makes each message's new versions. It gets their content
 *    from the update rules, `applyUpdate` in interop/updates/apply.ts.
 * 8. `ImportRun.storePacks` (writes/import-run.ts) stores the versions, as for FHIR writes.
 *
 * `applyUpdates` is not on this path. File imports and other operations reach step 6 through it.
 */
import { isRetryable } from '../../client/errors.ts'
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { optionsOf, type Labeller } from '../../interop/labels/labeller.ts'
import { invariant } from '../../primitives/assert.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ImportRun } from '../writes/import-run.ts'
import { IMPORTER } from '../charts/record-lookup.ts'
import { inCustodian } from '../updates/in-custodian.ts'
import { withoutTables, type AuthoredUpdate } from '../updates/messages.ts'
import { moveVisits } from '../updates/move-visits.ts'

export type { AuthoredUpdate }

/** The most that one request offers. What does not fit in its pack is offered again. */
const OFFERED_MAX = { messages: 16, bytes: 512 * 1024 } as const
/** A request offers this many times as many messages as the last pack took. */
const OFFER_GROWTH = 4

export interface UpdateOptions {
  readonly labeller: Labeller
  readonly by: Authorship
  /** Keeps this process's other writers off the charts of these accounts, given in hex. */
  readonly lock?: <T>(accounts: string[], run: () => Promise<T>) => Promise<T>
}

export interface StoredUpdate {
  /** New record versions. */
  readonly stored: number
  /** Resources that were left out, because the patient has forbidden their collection. */
  readonly refused: number
  /** Resources that were left out, because they repeat what was withdrawn or erased. */
  readonly closed: number
  /** The move of a visit has left something for staff to check, which the warnings name. */
  readonly isPartlyMoved?: boolean
  /** They may quote the input, so they are for its sender and never for a log. */
  readonly warnings: readonly string[]
}

/**
 * Has the custodian apply one message or document. The caller has checked that the account is the
 * patient's. Safe to repeat.
 */
export async function storeUpdate(
  parts: ImportRun['parts'],
  subject: Uint8Array,
  conversion: Conversion,
  options: UpdateOptions,
): Promise<StoredUpdate> {
  const [stored] = await offerToCustodian(parts, subject, [{ conversion, by: options.by }], options)
  return stored!
}

/**
 * As `storeUpdate` for each in turn, but consecutive messages share a read and a pack where that
 * gives the same chart. The outcomes end with the first failure. Repeat the rest after it.
 */
export async function storeUpdates(
  parts: ImportRun['parts'],
  subject: Uint8Array,
  updates: readonly AuthoredUpdate[],
  options: Omit<UpdateOptions, 'by'>,
): Promise<PromiseSettledResult<StoredUpdate>[]> {
  const outcomes: PromiseSettledResult<StoredUpdate>[] = []
  let countMax: number = OFFERED_MAX.messages
  while (outcomes.length < updates.length) {
    const offered = withinBytes(updates.slice(outcomes.length, outcomes.length + countMax))
    try {
      const stored = await offerToCustodian(parts, subject, offered, options)
      for (const value of stored) outcomes.push({ status: 'fulfilled', value })
      // Where few messages share a pack, long offers would be encoded and decoded in vain. So the
      // next offer is sized by what this pack took.
      if (countMax > 1) countMax = Math.min(OFFER_GROWTH * stored.length, OFFERED_MAX.messages)
    } catch (reason) {
      if (offered.length === 1 || isRetryable(reason))
        return [...outcomes, { status: 'rejected', reason }]
      // Any of them may be at fault, and only that one must fail. So the rest go one by one.
      countMax = 1
    }
  }
  return outcomes
}

/** The first updates that fit in one request, and at least one. */
function withinBytes(updates: readonly AuthoredUpdate[]): readonly AuthoredUpdate[] {
  let bytes = 0
  for (const [at, { conversion }] of updates.entries()) {
    bytes += conversion.bundle.length + (conversion.fullBundle?.length ?? 0)
    if (at > 0 && bytes > OFFERED_MAX.bytes) return updates.slice(0, at)
  }
  return updates
}

/**
 * Offers updates in one request. The custodian stores the first, and those after it that may share
 * its pack. Returns an outcome for each that it has stored.
 */
async function offerToCustodian(
  parts: ImportRun['parts'],
  subject: Uint8Array,
  [first, ...others]: readonly AuthoredUpdate[],
  { labeller, lock = (_accounts, task) => task() }: Omit<UpdateOptions, 'by'>,
): Promise<StoredUpdate[]> {
  const { conversion, by } = first!
  const run = new ImportRun(parts, { source: IMPORTER, by, indexSoon: true })
  const labelling = optionsOf(labeller)
  invariant(labelling !== undefined, 'the labeller comes from createLabeller')
  const following = others.map((each) => ({
    conversion: withoutTables(each.conversion),
    by: each.by,
  }))
  const offered = { ...withoutTables(conversion), following }
  const applied = await lock([toHex(subject)], () =>
    inCustodian({ run, subject, labelling }, 'applyMessage', offered),
  )
  // Messages share a pack only if nothing can be left out and no visit moves, so these counts are
  // 0.
  if ('together' in applied)
    return applied.together.map((each) => ({ ...each, refused: 0, closed: 0 }))
  // Only the first message was applied, and `applied` is its warnings. It may also move visits.
  const { moves = [] } = conversion
  let moveWarnings: readonly string[] = []
  if (moves.length > 0) {
    const formerAccounts = moves.flatMap(({ account }) => account ?? [])
    moveWarnings = await lock([subject, ...formerAccounts].map(toHex), () =>
      moveVisits({ run, subject, labelling }, conversion),
    )
  }
  const stored = {
    stored: run.counts.stored,
    refused: run.refused,
    closed: run.skipped.withdrawn + run.skipped.erased,
    ...(moveWarnings.length > 0 && { isPartlyMoved: true }),
    warnings: [...applied, ...moveWarnings],
  }
  return [stored]
}

/** Stores one converted message or document in its patient's chart. */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { optionsOf, type Labeller } from '../../interop/labels/labeller.ts'
import { invariant } from '../../primitives/assert.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ImportRun } from '../writes/import-run.ts'
import { IMPORTER } from '../charts/record-lookup.ts'
import { inCustodian } from '../updates/in-custodian.ts'
import { withoutTables } from '../updates/messages.ts'
import { moveVisits } from '../updates/move-visits.ts'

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

/** The caller has checked that the account is the patient's. Safe to repeat. */
export async function storeUpdate(
  parts: ImportRun['parts'],
  subject: Uint8Array,
  conversion: Conversion,
  options: UpdateOptions,
): Promise<StoredUpdate> {
  const { labeller, by, lock = (_accounts, task) => task() } = options
  const run = new ImportRun(parts, { source: IMPORTER, by, indexSoon: true })
  const labelling = optionsOf(labeller)
  invariant(labelling !== undefined, 'the labeller comes from createLabeller')
  const warnings = await lock([toHex(subject)], () =>
    inCustodian({ run, subject, labelling }, 'applyMessage', withoutTables(conversion)),
  )
  const sources = conversion.moves?.flatMap(({ account }) => account ?? []) ?? []
  const unmoved = conversion.moves?.length
    ? await lock([subject, ...sources].map(toHex), () =>
        moveVisits({ run, subject, labelling }, conversion),
      )
    : []
  return {
    stored: run.counts.stored,
    refused: run.refused,
    closed: run.skipped.withdrawn + run.skipped.erased,
    ...(unmoved.length > 0 && { isPartlyMoved: true }),
    warnings: [...warnings, ...unmoved],
  }
}

/**
 * Finds a record by the id that a FHIR client gave it. The gateway stores such a record under its
 * ledger id, so only its label memo has the client's, and an erasure destroys that memo.
 *
 * A label memo is an encrypted note in the record's entry, with the names under which it is cited.
 */
import { isResource } from '../../custodian-api/labels/items.ts'
import { readMemo } from '../../custodian-api/labels/memo.ts'
import { everTagged } from '../../institution/charts/log-index.ts'
import { instanceOf, typeAndCodes } from '../../institution/charts/resource-entry.ts'
import { toHex } from '../../primitives/bytes.ts'
import { recordIdOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import type { AccountToLink } from './link-plan.ts'
import type { StoredAccount } from './stored-account.ts'

/** The first versions of the records of one type that a gateway has stored. */
export interface SenderNames {
  readonly byName: ReadonlyMap<string, readonly { readonly entry: ChartEntry }[]>
  readonly erased: readonly ChartEntry[]
  /** False if one of the records did not open. */
  readonly isComplete: boolean
}

/**
 * Caches the client's names of each entry, for as long as the log is followed. Null if the entry is
 * stored under its sender's own id.
 */
const namesRead = new WeakMap<ChartEntry, readonly string[] | null>()

/** Indexes the records of one type by the names in their label memos. */
export async function readSenderNames(
  { log, tagKey, open }: AccountToLink,
  account: StoredAccount,
  type: string,
): Promise<SenderNames> {
  const ofType = everTagged(log, account.tagOf(typeAndCodes(type, [])[0]!))
  const first = ofType.filter((entry) => entry === entry.history[0])
  // Only a record that is tagged with its ledger id can have had another name.
  for (const entry of first.filter((each) => !namesRead.has(each))) {
    const ledgerName = `${type}/${toHex(recordIdOf(log.chart, entry))}`
    if (!hasTag(entry, account.tagOf(instanceOf(ledgerName)))) namesRead.set(entry, null)
  }
  const renamed = first.filter((entry) => namesRead.get(entry) !== null)
  const kept = renamed.filter((entry) => account.isKept(entry))
  for await (const { entry, raw } of open(kept.filter((each) => !namesRead.has(each)))) {
    const items = readMemo({ ...raw, record: recordIdOf(log.chart, entry) }, tagKey)
    const names = items.filter(isResource).flatMap(({ citedAs }) => citedAs)
    namesRead.set(entry, [...new Set(names)])
  }
  const pairs = kept.flatMap((entry) =>
    (namesRead.get(entry) ?? []).map((name) => ({ name, entry })),
  )
  return {
    byName: Map.groupBy(pairs, ({ name }) => name),
    erased: renamed.filter(({ state }) => state === 'erased'),
    isComplete: kept.every((entry) => namesRead.has(entry)),
  }
}

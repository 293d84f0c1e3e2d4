/**
 * Chooses among a merged patient's accounts. A write goes to the account that holds its record
 * already. A new record goes to the account that the patient has claimed, or else to the survivor.
 */
import type { JsonObject } from '../../../../interop/fhir/json.ts'
import { findNamed, deduplicationNames } from '../shared/lasting-names.ts'
import type { Lookups } from '../shared/lookups.ts'
import type { PlacedWrite } from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'

/** Finds the account that holds an earlier version of the write. */
async function findHolder(
  write: Write,
  accounts: readonly string[],
  lookups: Lookups,
): Promise<string | undefined> {
  const { type, condition } = write
  const match = condition && (await lookups.match(type, `${condition}&patient=${accounts[0]}`))
  const id = match ?? write.id
  const holder = id && (await lookups.chartOf(type, id))
  if (holder) return accounts.find((each) => each === holder)
  // A bundle that is sent again after the merge is known by its UUIDs.
  for (const account of accounts) {
    const chart = await lookups.chart(account)
    if (deduplicationNames(write, chart).some((name) => findNamed(chart, name))) return account
  }
  return undefined
}

/**
 * Returns the write in the chosen account. Its references to the patient name that account too, so
 * they stay right if the merge is undone.
 */
export async function followMerge(placed: PlacedWrite, lookups: Lookups): Promise<PlacedWrite> {
  const { write } = placed
  const [named] = placed.chartAccounts
  if (named === undefined || write.type === 'Patient' || placed.patients.size === 0) return placed
  const accounts = await lookups.accounts(named)
  if (accounts.length === 1) return placed
  const chosen =
    (await findHolder(write, accounts, lookups)) ??
    (await lookups.chart(named)).stored.log.home ??
    accounts[0]!
  const patients = new Map<JsonObject, string>()
  for (const [reference, account] of placed.patients)
    patients.set(reference, accounts.includes(account) ? chosen : account)
  return { ...placed, patients, chartAccounts: new Set([chosen]) }
}

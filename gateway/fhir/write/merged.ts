/** Sends a write about a merged patient to its record's account, else a claimed one, else the survivor. */
import type { Homed } from './homes.ts'
import type { Lookups } from './lookups.ts'
import { findNamed, lastingNames } from './targets.ts'
import type { Write } from './write.ts'

async function holderOf(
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
    if (lastingNames(write, chart).some((name) => findNamed(chart, name))) return account
  }
  return undefined
}

/** The stored references name the record's own account, so they are right after an unmerge too. */
export async function followMerge(
  { write, homes, patients }: Homed,
  lookups: Lookups,
): Promise<void> {
  const [named] = homes
  if (named === undefined || write.type === 'Patient' || patients.size === 0) return
  const accounts = await lookups.accounts(named)
  if (accounts.length === 1) return
  const home =
    (await holderOf(write, accounts, lookups)) ??
    (await lookups.chart(named)).stored.log.home ??
    accounts[0]!
  homes.delete(named)
  homes.add(home)
  for (const [reference, account] of patients)
    if (accounts.includes(account)) patients.set(reference, home)
}

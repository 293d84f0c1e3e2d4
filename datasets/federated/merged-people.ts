/** Research counts a patient once, however many of her accounts an institution has merged. */
import { mergeRowOf } from '../../contracts/identity/merges/tables.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { RemoteState } from '../remote-state.ts'

/** For each account, all of its group in hex, in the group's order. Those that wait count too. */
export const groupsOf = (
  state: RemoteState,
  accounts: readonly Uint8Array[],
): Promise<string[][]> =>
  state.read((reader) =>
    accounts.map((id) => mergeRowOf(reader, id).group.map(({ account }) => toHex(account))),
  )

/** Of each patient's rows, keeps the one whose account comes first in her group. */
export async function oncePerPatient<
  T extends { readonly person: { readonly account: Uint8Array } },
>(state: RemoteState, rows: readonly T[]): Promise<T[]> {
  const accounts = rows.map(({ person }) => person.account)
  const present = new Set(accounts.map(toHex))
  const groups = await groupsOf(state, accounts)
  return rows.filter((_, at) => groups[at]!.find((id) => present.has(id)) === toHex(accounts[at]!))
}

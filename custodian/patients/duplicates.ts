/** Accounts with one record number, as a custodian that had lost its patients used to make them. */
import { mergedAccounts } from '../../client/actions/merges.ts'
import type { Client } from '../../client/create-client.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { holds, mainNumber } from '../../custodian-api/patients/patient-matching.ts'
import type { PatientStore } from './patient-store.ts'

type Pair = [Uint8Array, Uint8Array]

/** The pairs in which one holds the other's main number. A family's policy number makes none. */
async function pairsAmong(
  patients: PatientStore,
  accounts: readonly Uint8Array[],
): Promise<Pair[]> {
  const known = await Promise.all(accounts.map((account) => patients.identity(account)))
  return known.flatMap((a, i) =>
    known.flatMap((b, j): Pair[] =>
      i < j && (holds(a, mainNumber(b)) || holds(b, mainNumber(a)))
        ? [[accounts[i]!, accounts[j]!]]
        : [],
    ),
  )
}

/** Merged or not, in a stable order. */
export async function findDuplicates(patients: PatientStore): Promise<Pair[]> {
  const found = new Map<string, Pair>()
  for await (const accounts of patients.everyone.sharingNumbers())
    for (const pair of await pairsAmong(patients, accounts)) found.set(pair.map(toHex).join(), pair)
  return [...found.keys()].sort().map((key) => found.get(key)!)
}

/** Once duplicates are merged, their number must lead to one account again. */
export async function withoutMergedDuplicates(
  client: Client,
  patients: PatientStore,
  accounts: Uint8Array[],
): Promise<Uint8Array[]> {
  const merged = new Set<Uint8Array>()
  for (const [a, b] of accounts.length > 1 ? await pairsAmong(patients, accounts) : []) {
    const group = await mergedAccounts(client, a)
    if (group.accounts.some((each) => equalBytes(each, b)))
      merged.add(equalBytes(group.survivor, b) ? a : b)
  }
  return accounts.filter((account) => !merged.has(account))
}

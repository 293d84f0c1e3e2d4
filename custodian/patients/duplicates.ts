/**
 * Finds accounts that share a medical record number. A custodian that had lost its patients used to
 * enrol them a second time.
 */
import { mergedAccounts } from '../../client/actions/merges.ts'
import type { Client } from '../../client/create-client.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { holds, mainNumber } from '../../custodian-api/patients/patient-matching.ts'
import type { PatientStore } from './patient-store.ts'

type Pair = [Uint8Array, Uint8Array]

/**
 * Lists the pairs in which one account has the other's main number, by which its sender knows the
 * patient. So a family's shared policy number makes no pair.
 */
async function pairsAmong(
  patients: PatientStore,
  accounts: readonly Uint8Array[],
): Promise<Pair[]> {
  const known = await Promise.all(accounts.map((account) => patients.identity(account)))
  const pairs: Pair[] = []
  for (const [i, a] of known.entries()) {
    for (let j = i + 1; j < known.length; j++) {
      const b = known[j]!
      if (holds(a, mainNumber(b)) || holds(b, mainNumber(a)))
        pairs.push([accounts[i]!, accounts[j]!])
    }
  }
  return pairs
}

/** Lists all pairs of duplicates, merged or not, in a stable order. */
export async function findDuplicates(patients: PatientStore): Promise<Pair[]> {
  const found = new Map<string, Pair>()
  for await (const accounts of patients.everyone.sharingNumbers())
    for (const pair of await pairsAmong(patients, accounts)) found.set(pair.map(toHex).join(), pair)
  return [...found.keys()].sort().map((key) => found.get(key)!)
}

/**
 * Keeps one account of each merged pair of duplicates. Once duplicates are merged, their number
 * must lead to one account again.
 */
export async function withoutMergedDuplicates(
  client: Client,
  patients: PatientStore,
  accounts: Uint8Array[],
): Promise<Uint8Array[]> {
  const merged = new Set<Uint8Array>()
  const pairs = accounts.length > 1 ? await pairsAmong(patients, accounts) : []
  for (const [a, b] of pairs) {
    const group = await mergedAccounts(client, a)
    if (group.accounts.some((each) => equalBytes(each, b)))
      merged.add(equalBytes(group.survivor, b) ? a : b)
  }
  return accounts.filter((account) => !merged.has(account))
}

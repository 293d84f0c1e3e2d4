import { randomBytes } from 'node:crypto'
import { equalBytes } from '../../primitives/bytes.ts'
import { array, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { sealSelection } from '../../contracts/anonymization/document.ts'
import { JointContribution, prepare } from '../../contracts/anonymization/kernel/index.ts'
import { sealRows, tableOfRows } from '../../contracts/anonymization/originals.ts'
import type { OriginalRow } from '../../contracts/anonymization/originals.ts'
import { mayBeReleased } from '../../contracts/anonymization/person-consent.ts'
import type { ReleaseUse } from '../../contracts/anonymization/person-consent.ts'
import { cells, DOCUMENT_LIMITS } from '../../contracts/anonymization/release-format.ts'
import { directiveCounts, listDirectives } from '../../contracts/consent/directives.ts'
import { consents, pairKey, pairs } from '../../contracts/consent/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import type { Reader } from '../../contracts/index.ts'
import { oncePerPatient } from './merged-people.ts'
import { prefetchDirectives } from './prefetch-directives.ts'
import type { RemoteState } from '../remote-state.ts'
import type { OpenRequest } from './steps.ts'

/** What a contributor hands to the author, off the ledger: persons in the order of their leaves. Their rows are a file of their own (`rowsSchema`), in an order that joins nobody to a row. */
export const selectionFile = struct({
  request: fixedBytes(32), member: u32, persons: array(struct({ salt: fixedBytes(32), account: fixedBytes(32), consent: fixedBytes(32), consentVersion: u32 }), { max: 10_000_000 }),
})
export type SelectionFile = Infer<typeof selectionFile>

/**
 * What a contributor keeps for itself: whose row is which, as it was committed to. Later releases of the same persons are compared by it; the table may have changed by then, if only because everybody
 * is a year older.
 */
export const keptFile = struct({ request: fixedBytes(32), member: u32, columns: cells, persons: array(struct({ account: fixedBytes(32), salt: fixedBytes(32), row: cells }), { max: DOCUMENT_LIMITS.rowsMax }) })
export type KeptFile = Infer<typeof keptFile>

/** A row of the contributor's table, and whose it is. */
export interface PersonRow { readonly account: Uint8Array; readonly row: readonly string[] }

const granteesOf = ({ contributor, requester, requesterMember }: ReleaseUse) => [{ kind: 'member', value: contributor }, { kind: 'account', value: requester }, { kind: 'member', value: requesterMember }] as const

function consentOf(reader: Reader, account: Uint8Array, use: ReleaseUse, salt: Uint8Array): SelectionFile['persons'][number] | undefined {
  for (const grantee of granteesOf(use)) {
    for (const consent of reader.get(pairs, ...pairKey(account, grantee)) ?? []) {
      const found = reader.get(consents, consent)
      const person = { salt, account, consent, consentVersion: found?.version ?? 0 }
      if (found?.state === 'live' && mayBeReleased(reader, person, use)) return person
    }
  }
  const count = reader.get(directiveCounts, account) ?? 0
  return listDirectives(reader, account, 0, count).filter(({ state }) => state === 'live')
    .map(({ id, version }) => ({ salt, account, consent: id, consentVersion: version })).find((person) => mayBeReleased(reader, person, use))
}

/** A person whose consent carries the release, and that person's row. */
export interface Willing { readonly person: SelectionFile['persons'][number]; readonly row: readonly string[] }

/** Persons in the order of their leaves and rows in the order of theirs, with the two salted roots that `select` puts on the ledger; and, for the contributor alone, whose row is which. */
export interface Selected { readonly persons: SelectionFile['persons']; readonly rows: OriginalRow[]; readonly kept: KeptFile['persons']; readonly selection: Uint8Array; readonly original: Uint8Array }

/** Those whose consent carries the release, in the order of the table. */
export async function findWilling(state: RemoteState, people: readonly PersonRow[], use: ReleaseUse): Promise<Willing[]> {
  return oncePerPatient(state, await findWillingAccounts(state, people, use))
}

/** As `findWilling`, but with every consenting account of a merged patient. */
export async function findWillingAccounts(state: RemoteState, people: readonly PersonRow[], use: ReleaseUse): Promise<Willing[]> {
  await state.prefetch(people.flatMap(({ account }) => [accounts.keyOf(account), ...granteesOf(use).map((grantee) => pairs.keyOf(...pairKey(account, grantee)))]))
  // Known by now, so that the consents themselves can be fetched many at a time too.
  const given = await state.read((reader) => people.flatMap(({ account }) => granteesOf(use).flatMap((grantee) => reader.get(pairs, ...pairKey(account, grantee)) ?? [])))
  await state.prefetch(given.map((consent) => consents.keyOf(consent)))
  await prefetchDirectives(state, people)
  const willing: Willing[] = []
  for (const { account, row } of people) {
    const person = await state.read((reader) => consentOf(reader, account, use, new Uint8Array(randomBytes(32))))
    if (person !== undefined) willing.push({ person, row })
  }
  return willing
}

export function sealPersons(chosen: readonly Willing[]): Selected {
  const kept = chosen.map(({ person: { account }, row }) => ({ account, salt: new Uint8Array(randomBytes(32)), row: [...row] }))
  const [selected, sealed] = [sealSelection(chosen.map(({ person }) => person)), sealRows(kept.map(({ salt, row }) => ({ salt, row })))]
  return { persons: selected.persons, rows: sealed.rows, kept, selection: selected.root, original: sealed.root }
}

/**
 * That a release can take the selected rows, looked at before anybody commits to them: nobody selects twice for a request, so one such row would spoil it for every contributor.
 * Throws `DATASET_SELECTION_SMALL`, and `ANONYMIZATION_*` naming the row of this contributor's own table.
 */
export function demandReleasable(kept: KeptFile, people: readonly PersonRow[], { terms, definition }: Pick<OpenRequest, 'terms' | 'definition'>): void {
  const [selected, needed] = [kept.persons.length, terms.siteFloor]
  if (selected < needed) throw new SteleError({ code: 'DATASET_SELECTION_SMALL', message: 'too few people in the table can be selected for this release', details: { selected, needed, persons: people.length } })
  try {
    const table = tableOfRows([{ request: kept.request, member: kept.member, columns: kept.columns, rows: kept.persons }])!
    // Incomplete rows may be left out, down to fewer than k; the union keeps to it.
    const take = (): unknown => (terms.mode === 'joint' ? new JointContribution(table, definition, terms.siteFloor) : prepare(table, { ...definition, policy: { ...definition.policy, k: 1 } }))
    take()
  } catch (error) {
    const person = error instanceof SteleError ? kept.persons[Number(error.details['row']) - 1] : undefined
    if (!(error instanceof SteleError) || person === undefined) throw error
    // Who has not consented is in the table, but not among the selected.
    const row = people.findIndex(({ account }) => equalBytes(account, person.account)) + 1
    throw new SteleError({ code: error.code, message: error.message, details: { ...error.details, row }, cause: error })
  }
}

/**
 * Remembers where each moved visit went. Both patients' files hold a note of the move, so backups
 * and erasures cover it. The file's format is released, so the note is a link whose `other` is
 * "visit VISIT ACCOUNT MESSAGE". Merges compare `other` with accounts, and so never see it.
 */
import { textAt } from '../../clinical/json.ts'
import {
  NO_IDENTITY,
  notesOf,
  withNotes,
  type PatientIdentity,
} from '../../custodian-api/patients/patient-identity.ts'
import { mergedAccounts } from '../../client/actions/merges.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { digestOf } from '../../interop/updates/state.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'

type Parts = ImportRun['parts']

/** The converter makes up such a system for a number that came without an assigning authority. */
const NO_AUTHORITY = 'urn:stele:hl7v2:facility:'

export interface MoveNote {
  /** From `visitName`. */
  readonly visit: string
  /** The account that got the visit, in hex. */
  readonly to: string
  readonly atMs: number
  /** The digest of the A45, which tells a resend from another move of the same time. */
  readonly message: string
}

const moveLock = new KeyedLock()

/**
 * Runs an institution's moves and late messages one at a time, since each writes to two accounts.
 */
export const withMoveLock = <T>({ client }: Parts, task: () => Promise<T>): Promise<T> =>
  moveLock.run(toHex(client.signer().id), task)

/** Digests of a visit's number and of its authority, if it has one. */
export function visitName(identifier: unknown): string {
  const system = textAt(identifier, 'system')
  const authority = system === '' || system.startsWith(NO_AUTHORITY) ? '' : digestOf(system)
  return `${digestOf(textAt(identifier, 'value'))}/${authority}`
}

/**
 * Compares two results of `visitName`. Departments leave the authority out, so within one chart
 * only two stated ones can differ. A name without an authority is a prefix of the name with one.
 */
export const isSameVisit = (a: string, b: string): boolean => a.startsWith(b) || b.startsWith(a)

/**
 * Reads the moves that concern these accounts, newest first. Of two with one time, the later
 * arrival is first.
 */
export async function readMoves(
  { custodian }: Parts,
  accounts: readonly Uint8Array[],
): Promise<MoveNote[]> {
  const patients = await Promise.all(accounts.map((account) => custodian.patient(account)))
  return movesNotedIn(patients.map(({ identity }) => identity))
}

/** As `readMoves`, for a caller that has the patients' files. */
export function movesNotedIn(identities: readonly PatientIdentity[]): MoveNote[] {
  return identities
    .flatMap((identity) => notesOf(identity).links)
    .flatMap(({ other, atMs }) => {
      const [kind, visit = '', to = '', message = ''] = other.split(' ')
      return kind === 'visit' ? { visit, to, message, atMs: Number(atMs) } : []
    })
    .sort((a, b) => b.atMs - a.atMs)
}

/**
 * Adds notes to a patient's file, and backs it up to the network. Returns whether any note is new.
 */
export async function noteMoves(
  { custodian }: Parts,
  account: Uint8Array,
  notes: readonly MoveNote[],
): Promise<boolean> {
  const storedLinks = notesOf((await custodian.patient(account)).identity).links
  const links = notes
    .map(({ visit, to, message, atMs }) => ({
      other: `visit ${visit} ${to} ${message}`,
      atMs: BigInt(atMs),
      isMerge: false,
    }))
    .filter(({ other }) => !storedLinks.some((each) => each.other === other))
  await custodian.claimIdentity(account, withNotes(NO_IDENTITY, { links }), 'add')
  await custodian.backUp(account)
  return links.length > 0
}

/** The account that has a visit now, after any number of moves. Undefined if it is this patient's. */
export async function findVisitDestination(
  parts: Parts,
  subject: Uint8Array,
  visit: string,
): Promise<Uint8Array | undefined> {
  // The accounts on the way so far. A move to one of them ends the search, so that it cannot
  // circle.
  const visitedAccounts = new Set<string>()
  let destination: Uint8Array | undefined
  for (;;) {
    const { accounts } = await mergedAccounts(parts.client, destination ?? subject)
    for (const account of accounts) visitedAccounts.add(toHex(account))
    const newestMove = (await readMoves(parts, accounts)).find((each) =>
      isSameVisit(each.visit, visit),
    )
    if (newestMove === undefined || visitedAccounts.has(newestMove.to)) return destination
    destination = fromHex(newestMove.to)
  }
}

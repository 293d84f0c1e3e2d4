/** A clinician's "my patients": the people whose current consents came with a note. */
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { isNoteSigned, openNote, patientNote } from '../../privacy/patient-note.ts'
import type { PatientNote } from '../../privacy/patient-note.ts'
import { linkAccounts, matchesNote } from '../charts/link-accounts.ts'
import type { OpenedNote } from '../charts/link-accounts.ts'
import { provenAccount, provenCustodian, signedOf, sourceFinder } from '../charts/sources.ts'
import type { ChartSource } from '../charts/types.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { invalidResponse } from '../invalid.ts'
import { bytesOf } from '../hex.ts'
import { provenMembers } from '../proven-rows.ts'
import type { Account } from '../../primitives/calls/identity.ts'

const NOTES_MAX = 100_000
const PROOFS_AT_ONCE = 4

export interface ListedPatient {
  /** As the patient wrote it; nobody has verified it. Empty if they gave none. So is `birthDate`. */
  readonly name: string
  readonly birthDate: string
  /** Pass them to `readMergedChart`. */
  readonly accounts: readonly {
    readonly subject: Uint8Array
    readonly source: ChartSource
    readonly consents: readonly Uint8Array[]
    /** The end of the last of these consents, in ms since the epoch. */
    readonly until: number
  }[]
  /** How many further accounts the patient named, from which no note confirms it. */
  readonly unconfirmed: number
}

export interface PatientList {
  /** By name. Two people of one name are two items. */
  readonly patients: readonly ListedPatient[]
  /** Notes that this key cannot open, or that their account did not sign. */
  readonly unreadable: number
}

interface Opened extends OpenedNote {
  readonly note: PatientNote
  readonly until: number
}

/**
 * `match` keeps the patients with these words in their name or birth date, or with this prefix of
 * an account id. Throws `UPGRADE_VOTE_MISSING`, and `CLIENT_NO_ACCOUNT` without encryption keys.
 */
export async function listPatients(
  client: Client,
  { match, ...options }: SignedOptions & { readonly match?: string } = {},
): Promise<PatientList> {
  const signed = signedOf(options)
  const matching = <T extends Opened>(notes: readonly T[]): T[][] =>
    linkAccounts(notes).filter(
      (person) => match === undefined || person.some((each) => matchesNote(each, match)),
    )
  const { opened, total } = await openNotes(client, signed)
  // Only the notes that could matter are worth a proof. They are grouped again once verified.
  const candidates = matching(opened).flat()
  const sourceOf = sourceFinder(client, signed)
  const verified: (Opened & { readonly source: ChartSource })[] = []
  const bySender = [...Map.groupBy(candidates, ({ account }) => toHex(account)).values()]
  await forEachBounded(bySender, PROOFS_AT_ONCE, async (notes) => {
    const row = await provenAccount(client, notes[0]!.account, signed)
    const source = await sourceOf(row.member)
    for (const each of notes) {
      // The patient's institution signs the note of a consent that was written for her.
      const isSigned =
        isNoteSigned(client.chain.id, each.note, row) ||
        isNoteSigned(client.chain.id, each.note, await provenKeeper(client, row.member, signed))
      if (isSigned) verified.push({ ...each, source })
    }
  })
  const idOf = ({ accounts }: ListedPatient): string => toHex(accounts[0]!.subject)
  return {
    patients: matching(verified)
      .map(patientOf)
      .sort((a, b) => a.name.localeCompare(b.name) || idOf(a).localeCompare(idOf(b))),
    unreadable: total - opened.length + candidates.length - verified.length,
  }
}

/** The account of the institution that keeps the charts of the patients whom `enroller` enrolled. */
async function provenKeeper(
  client: Client,
  enroller: number,
  signed: SignedOptions,
): Promise<Account> {
  const keeper = await provenCustodian(client, enroller, signed)
  const members = await provenMembers(client, [keeper], signed)
  return provenAccount(client, members.get(keeper)!.account, signed)
}

async function openNotes(
  client: Client,
  signed: SignedOptions,
): Promise<{ readonly opened: Opened[]; readonly total: number }> {
  const { sealKeys } = client.signer(signed.account)
  if (sealKeys === undefined)
    throw clientError('CLIENT_NO_ACCOUNT', { details: { rule: 'the account must have sealKeys' } })
  const opened: Opened[] = []
  let total = 0
  for (let after: string | null = null; ;) {
    const cursor: { after?: string } = after === null ? {} : { after }
    const params = { ...cursor, consistency: 'linearizable' } as const
    const { items, next } = await client.callSigned('note_list', params, signed)
    total += items.length
    for (const { note: hex, until } of items) {
      const note = decode(patientNote, bytesOf('note', hex))
      // Any patient can seal nonsense. That must not hide the other patients.
      const content = await openNote(client.chain.id, note, sealKeys).catch((error: unknown) => {
        if (!/^(?:SEAL|CODEC)_/.test(errorCode(error) ?? '')) throw error
      })
      if (content !== undefined) opened.push({ account: note.body.account, content, note, until })
    }
    if (next === null) return { opened, total }
    if (items.length === 0 || total > NOTES_MAX) {
      throw invalidResponse('next', `must end within ${NOTES_MAX} notes`)
    }
    after = next
  }
}

function patientOf(notes: readonly (Opened & { readonly source: ChartSource })[]): ListedPatient {
  const lastFirst = [...notes].sort((a, b) => b.until - a.until)
  const bySender = Map.groupBy(lastFirst, ({ account }) => toHex(account))
  const named = new Set(notes.flatMap(({ content }) => content.accounts.map(toHex)))
  const { name, birthDate } = (lastFirst.find(({ content }) => content.name) ?? notes[0]!).content
  const accounts = [...bySender.values()].map((list) => {
    const { account: subject, source, until } = list[0]!
    return { subject, source, until, consents: list.map(({ note }) => note.body.consent) }
  })
  return {
    name,
    birthDate,
    accounts: accounts.sort((a, b) => a.source.member - b.source.member),
    unconfirmed: [...named].filter((account) => !bySender.has(account)).length,
  }
}

/** Finds the account that a name, an identifier or an id prefix stands for (docs/reference/contexts.md). */
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import { listPatients } from '../../../client/actions/list-patients.ts'
import { mainAccount, provenPeople } from '../../../client/staff/people.ts'
import { hasName } from '../../../custodian-api/patients/patient-identity.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { Lookup } from './lookup.ts'
import { say, table } from '../output.ts'
import { onlyMatch, prefixOf } from './references.ts'
import type { Candidate, Reference } from './references.ts'

interface Known {
  readonly account: Uint8Array
  readonly member: number
  readonly name: string
  /** The person's short name in the context. */
  readonly person?: string
}

export async function findAccount(reference: Reference, lookup: Lookup): Promise<Uint8Array> {
  const { text, member } = await splitMember(reference, lookup)
  const isThere = (known: Known): boolean => member === undefined || known.member === member

  // The short names of a context are the user's own, so no directory can take one over.
  const saved = await inContext(lookup)
  const named = saved.filter(({ person }) => person === text.toLowerCase())
  const found = named.length > 0 ? named : await search({ ...reference, text }, saved, lookup)

  const here = found.filter(isThere)
  const isByName = named.length === 0 && prefixOf(text) === undefined
  const people = isByName ? await asPeople(reference, here, lookup) : here

  const candidates: Candidate[] = []
  for (const { account, member: at, name } of people) {
    // NAME@MEMBER can be typed back, but a name with a birth date or a number cannot.
    const joint = name.includes(', ') ? ', at ' : '@'
    candidates.push({ id: toHex(account), label: name + joint + (await lookup.memberName(at)) })
  }
  const place = member === undefined ? '' : ` at ${await lookup.memberName(member)}`
  const hint = `nobody${place} has this name, identifier or id prefix`
  const { id, label } = onlyMatch(reference, candidates, hint)
  const lead = label.startsWith(`${reference.text}, `) ? 'found' : `${reference.text} is`
  if (named.length === 0) say(table([[`${lead} ${label} (${id.slice(0, 12)}…)`]]))
  return fromHex(id)
}

/**
 * Replaces linked accounts by their person's main one. Not for an operator's commands on single
 * accounts, which would leave the person's other accounts untouched without saying so.
 */
async function asPeople(
  { kind }: Reference,
  found: readonly Known[],
  lookup: Lookup,
): Promise<readonly Known[]> {
  const meansPerson =
    kind === 'staff person' || (kind === 'account' && (await lookup.institution()) === undefined)
  const signer = meansPerson && found.length > 0 ? await lookup.signer() : undefined
  if (signer === undefined) return found
  const accountsOf = await provenPeople(
    signer,
    found.map(({ account }) => account),
  )
  return found.map((each) => ({
    ...each,
    account: mainAccount(accountsOf(each.account))?.account ?? each.account,
  }))
}

/** Splits `name@member`. Without a member, operators and auditors mean their own institution. */
async function splitMember(
  { kind, text }: Reference,
  lookup: Lookup,
): Promise<{ readonly text: string; readonly member?: number }> {
  // A member's name has no dot, so an e-mail address stays whole.
  const [, name, member] = /^([^|]+)@([\w-]+)$/.exec(text) ?? []
  if (name !== undefined) return { text: name, member: await lookup.member(member!) }
  const isOwn = kind === 'own account' || (await lookup.institution()) !== undefined
  return isOwn ? { text, member: await lookup.ownMember() } : { text }
}

async function search(
  { kind, text }: Reference,
  saved: readonly Known[],
  lookup: Lookup,
): Promise<Known[]> {
  const prefix = prefixOf(text)
  const fits = ({ account, name }: Pick<Known, 'account' | 'name'>): boolean =>
    hasName(name, text) || (prefix !== undefined && toHex(account).startsWith(prefix))
  // The staff's own trails are empty, so a namesake among them does not make a patient ambiguous.
  const audited = kind === 'own account' ? await atPortal(prefix ?? text, lookup) : []
  if (audited.length > 0) return audited
  const listed =
    kind === 'patient account'
      ? (await ownPatients(lookup)).filter(fits)
      : await inDirectories(fits, lookup, kind === 'staff person')
  const patients = kind.startsWith('staff') ? [] : await atCustodian(text, lookup)
  return [...saved.filter(fits), ...listed, ...patients]
}

/** With `orLeft`, also finds people who have left a member, if none of its present staff fits. */
async function inDirectories(
  fits: (entry: Pick<Known, 'account' | 'name'>) => boolean,
  lookup: Lookup,
  orLeft: boolean,
): Promise<Known[]> {
  const signer = await lookup.signer()
  if (signer === undefined) return []
  const directories = await getDirectories(signer, {
    filter: (each) => (orLeft || !each.left) && fits(each),
  })
  for (const { memberName, state } of directories) {
    if (state !== 'verified' && state !== 'none')
      say(`warning: the staff directory of ${memberName} does not verify and was not searched`)
  }
  return directories.flatMap(({ member, staff }) => {
    const present = staff.filter(({ left }) => !left)
    return (present.length > 0 ? present : staff).map(({ account, name }) => ({
      account,
      member,
      name,
    }))
  })
}

async function ownPatients(lookup: Lookup): Promise<Known[]> {
  if ((await lookup.institution()) !== undefined) return []
  const { patients } = await listPatients((await lookup.person()).client).catch(
    (error: unknown) => {
      // Before the upgrade, patients cannot send notes.
      if (errorCode(error) !== 'UPGRADE_VOTE_MISSING') throw error
      return { patients: [] }
    },
  )
  return patients.flatMap(({ name, accounts }) =>
    accounts.map(({ subject, source }) => ({ account: subject, member: source.member, name })),
  )
}

async function inContext(lookup: Lookup): Promise<Known[]> {
  const { people = [] } = (await lookup.context()) ?? {}
  return people.flatMap(({ name, fullName, accounts }) =>
    accounts.map((account) => ({ ...account, name: fullName ?? name, person: name })),
  )
}

async function atPortal(text: string, lookup: Lookup): Promise<Known[]> {
  const { findAtPortal } = await import('./find-at-portal.ts')
  const member = await lookup.ownMember()
  return (await findAtPortal(text, lookup)).map(({ account, name, birthDate, numbers }) => {
    const marks = [name || 'a patient', birthDate && `born ${birthDate}`, ...numbers]
    return { account: fromHex(account), member, name: marks.filter(Boolean).join(', ') }
  })
}

async function atCustodian(text: string, lookup: Lookup): Promise<Known[]> {
  const institution = await lookup.institution()
  if (institution === undefined) return []
  const patients = await institution.custodian.searchPatients(prefixOf(text) ?? text)
  return patients.map(({ account, name, birthDate }) => ({
    account,
    member: institution.member,
    name: `${name || 'a patient'}${birthDate === '' ? '' : `, born ${birthDate}`}`,
  }))
}

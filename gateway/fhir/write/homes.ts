/** Decides which chart each write goes to: a patient's, or the institution chart. */
import { isCopyable } from '../../../interop/fhir/copyable.ts'
import { asObject, asText, valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import type { Link } from '../../../interop/fhir/links.ts'
import { UUID_URN } from '../../../interop/fhir/names.ts'
import { fitsDisplay, personOf } from '../../../interop/fhir/person.ts'
import { saysPatient } from '../../../interop/fhir/references.ts'
import { identifiersOf } from '../../../interop/fhir/search.ts'
import { RELATIVE_ROLES, SUBJECT_FIELDS } from '../../../interop/fhir/subjects.ts'
import { PROVIDER_TYPES, SHARED_TYPES } from '../../../interop/labels/elements.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Lookups } from './lookups.ts'
import { noPatient, unknownPatient } from './refusals.ts'
import type { Siblings } from './siblings.ts'
import { linksIn, refusing, type Write } from './write.ts'

export interface Homed {
  readonly write: Write
  readonly links: readonly Link[]
  /** The account that each reference to a patient means. */
  readonly patients: Map<JsonObject, string>
  /** Accounts in hex. A Medication that two patients cite is copied to both. */
  readonly homes: Set<string>
}

export interface HomeParts {
  readonly siblings: Siblings
  readonly lookups: Pick<Lookups, 'patient' | 'match' | 'chartOf' | 'checkIdentifier'>
  /** The account of each Patient resource. */
  readonly accounts: ReadonlyMap<Write, string>
  /** The institution's own account. */
  readonly institutionChart: string
  /** Whether a practitioner or the like is at level U. A labelled one stays with its patient. */
  readonly isUnlabelled: (write: Write) => boolean
  /** Whether a write without a chart may go to the catalogue or the uploads. It then has no home. */
  readonly mayStandAlone?: (write: Write) => boolean
  /** May move a write to another account of its patient. */
  readonly followMerge?: ((homed: Homed) => Promise<void>) | undefined
}

export const isShared = (type: string): boolean =>
  SHARED_TYPES.has(type) || PROVIDER_TYPES.has(type)

const mayHaveCopies = ({ type, resource }: Write): boolean => isShared(type) || isCopyable(resource)

/** The references that say whom a resource is about. */
const subjectsOf = (resource: JsonObject): JsonObject[] =>
  SUBJECT_FIELDS.flatMap((field) => valuesAt(resource, field))
    .map(asObject)
    .filter((value) => value !== undefined)

/** A write that fits no chart gets its `refusal`. */
export async function findHomes(writes: readonly Write[], parts: HomeParts): Promise<Homed[]> {
  const all: Homed[] = writes.map((write) => {
    return { write, links: linksIn(write), patients: new Map(), homes: new Set() }
  })
  for (const each of all) await refusing([each.write], () => findOwnHome(each, parts))
  for (const each of all) await refusing([each.write], () => parts.followMerge?.(each))
  const homeless = all.filter(({ write, homes }) => homes.size === 0 && !write.refusal)
  if (homeless.length > 0) await adopt(all, homeless, parts)
  return all
}

/** Puts the accounts of new patients in place of their provisional ones, in the same order. */
export function replaceAccounts(
  { homes, patients }: Homed,
  accounts: ReadonlyMap<string, string>,
): void {
  const before = [...homes]
  homes.clear()
  for (const home of before) homes.add(accounts.get(home) ?? home)
  for (const [reference, account] of patients)
    patients.set(reference, accounts.get(account) ?? account)
}

async function findOwnHome(homed: Homed, parts: HomeParts): Promise<void> {
  const { write, links, patients, homes } = homed
  const subjects = subjectsOf(write.resource)
  const named = { about: new Set<string>(), relatives: new Set<string>() }
  for (const { target, root, isUrl } of links) {
    const reference = asText(target['reference'])
    const sibling = reference === undefined ? undefined : parts.siblings.find(reference)
    // A practitioner's details do not decide the label of a resource that names them.
    if (sibling?.refusal !== undefined && sibling !== write && !PROVIDER_TYPES.has(sibling.type)) {
      if (sibling.isCopy) throw sibling.refusal
      const message = `it refers to this request's ${sibling.type}, which was refused`
      throw new Refusal(422, 'GATEWAY_REFERENCE_FAILED', message)
    }
    if (isUrl || (sibling !== undefined && sibling.type !== 'Patient')) continue
    const isSubject = subjects.includes(target)
    if (sibling === undefined && !mayBePatient(target, isSubject)) continue
    const isRelative = write.type === 'Patient' || (!isSubject && RELATIVE_ROLES.has(root))
    const isPlanned = isSubject && mayNameExported(parts.siblings.relative(reference ?? ''))
    const sent = sibling ?? (isPlanned ? write.inExport?.patient : undefined)
    const account = sent ? parts.accounts.get(sent) : await storedPatient(target, parts)
    if (account === undefined) {
      if (isRelative || (!isSubject && reference === undefined)) continue
      throw unknownPatient()
    }
    if (sibling === undefined) await parts.lookups.checkIdentifier(account, target['identifier'])
    patients.set(target, account)
    named[isRelative ? 'relatives' : 'about'].add(account)
  }
  if (write.type === 'Patient') return void homes.add(parts.accounts.get(write)!)
  const [account, other] = named.about.size > 0 ? named.about : named.relatives
  if (other !== undefined) throw noPatient('the resource is about more than one patient')
  if (account !== undefined) homes.add(account)
  else if (
    PROVIDER_TYPES.has(write.type) &&
    parts.isUnlabelled(write) &&
    !citesLabelled(homed, parts)
  )
    homes.add(parts.institutionChart)
}

/**
 * Whether an import's planner may say whom this subject means. An export may name its own Patient by
 * a number without a system, or by the sender's URL. But the URL may be another server's, where the
 * same id means another person unless it is a UUID.
 */
function mayNameExported(reference: string): boolean {
  const id = /^https?:.*\/Patient\/([^/?]+)/i.exec(reference)?.[1]
  return id === undefined ? !reference.startsWith('Patient/') : UUID_URN.test(`urn:uuid:${id}`)
}

/** The role of a labelled practitioner takes her label. An import's planner has decided that already. */
function citesLabelled({ write, links }: Homed, { siblings, isUnlabelled }: HomeParts): boolean {
  if (write.inExport) return false
  return links
    .flatMap(({ target }) => siblings.find(asText(target['reference']) ?? '') ?? [])
    .some((cited) => PROVIDER_TYPES.has(cited.type) && !cited.refusal && !isUnlabelled(cited))
}

function mayBePatient(target: JsonObject, isSubject: boolean): boolean {
  const reference = asText(target['reference'])
  if (reference !== undefined && !reference.startsWith('urn:')) return saysPatient(reference)
  if (reference === undefined && target['identifier'] === undefined) return false
  return asText(target['type'])?.endsWith('Patient') ?? isSubject
}

async function storedPatient(
  target: JsonObject,
  { siblings, lookups, accounts }: HomeParts,
): Promise<string | undefined> {
  const [identifier] = identifiersOf(target['identifier'])
  const escaped = (text: string): string => encodeURIComponent(text.replace(/[\\|,$]/g, '\\$&'))
  const token = [identifier?.system, identifier?.value].flatMap((each) =>
    each ? escaped(each) : [],
  )
  const reference = asText(target['reference']) ?? `Patient?identifier=${token.join('|')}`
  const sibling = siblings.find(reference)
  if (sibling !== undefined) return accounts.get(sibling)
  const [, id, query] =
    /^Patient(?:\/([^/?]+)(?:\/_history\/.*)?|\?(.+))$/s.exec(siblings.relative(reference)) ?? []
  const found =
    query === undefined ? id : await lookups.match('Patient', query, { isRepeated: true })
  return found === undefined ? undefined : lookups.patient(found)
}

/** Whether a subject that is only a name does not fit this Patient. */
function namesAnother({ resource }: Write, patient: Write): boolean {
  return subjectsOf(resource).some(({ reference, type = 'Patient', display }) => {
    if (reference !== undefined || type !== 'Patient' || typeof display !== 'string') return false
    const person = personOf(patient.resource)
    return person.names.length > 0 && !fitsDisplay(display, person)
  })
}

/** Its type, with the reason why it needs a patient if others of that type do not. */
function kindOf({ type, isPersonal }: Write): string {
  if (isPersonal) return `${type}, which may be an implant or a patient's own,`
  return PROVIDER_TYPES.has(type) ? `labelled ${type}` : type
}

/** Places the resources that name no patient, by those that they are linked with. */
async function adopt(
  all: readonly Homed[],
  homeless: readonly Homed[],
  { siblings, lookups, institutionChart, isUnlabelled, mayStandAlone }: HomeParts,
): Promise<void> {
  const byWrite = new Map(all.map((each) => [each.write, each]))
  const referencesOf = ({ links }: Homed): string[] =>
    links.flatMap(({ target }) => asText(target['reference']) ?? [])
  const edges = all.flatMap((from) =>
    referencesOf(from).flatMap((reference) => {
      const sibling = siblings.find(reference)
      const to = sibling && byWrite.get(sibling)
      return to === undefined ? [] : [{ from, to }]
    }),
  )
  const cited = groupBy(edges, ({ from }) => from)
  const add = ({ homes }: Homed, accounts: Iterable<string | undefined>): void => {
    for (const account of accounts) if (account && account !== institutionChart) homes.add(account)
  }
  const open = new Set(homeless)
  const passOn = (from: Homed): void => {
    const waiting = [from]
    for (const each of waiting) {
      for (const { to } of cited.get(each) ?? []) {
        const before = to.homes.size
        if (open.has(to)) add(to, each.homes)
        if (to.homes.size > before) waiting.push(to)
      }
    }
  }
  all.forEach(passOn)

  const targets = new Set(edges.map(({ to }) => to))
  const owners = all.filter(({ write }) => write.type === 'Patient')
  const patients = new Set(
    all.flatMap(({ homes }) => [...homes]).filter((id) => id !== institutionChart),
  )
  for (const each of homeless) {
    const { type, id, unfiled } = each.write
    // An import brings a shared line only to a chart that cites it, be it by an identifier or a URL.
    if (each.write.inExport && mayHaveCopies(each.write) && patients.size === 1) add(each, patients)
    if (unfiled !== undefined && type !== 'Binary') continue
    if (each.homes.size === 0 && id !== undefined) add(each, [await lookups.chartOf(type, id)])
    // A Provenance belongs with its targets.
    if (each.homes.size === 0 && !isShared(type)) {
      for (const { to } of cited.get(each) ?? []) add(each, to.homes)
      for (const reference of referencesOf(each)) {
        const [, target, stored] = /^(\w+)\/([^/]+)/.exec(siblings.relative(reference)) ?? []
        if (stored !== undefined && siblings.find(reference) === undefined)
          add(each, [await lookups.chartOf(target!, stored)])
      }
    }
    if (each.homes.size > 0) passOn(each)
  }
  for (const each of homeless) {
    const { write, homes } = each
    // As in a file of one patient. A subject that is given in another way may be another person.
    const isLoose = homes.size === 0 && subjectsOf(write.resource).length === 0
    if (isLoose && patients.size === 1 && write.unfiled === undefined) add(each, patients)
    // No chart takes this role. The institution chart does, unless it inherits a label after all.
    if (homes.size === 0 && PROVIDER_TYPES.has(write.type) && isUnlabelled(write))
      homes.add(institutionChart)
    if (homes.size > 1 && !mayHaveCopies(write))
      write.refusal = noPatient('the resource is linked with more than one patient')
    if (owners.some((owner) => homes.has([...owner.homes][0]!) && namesAnother(write, owner.write)))
      write.refusal = noPatient('its subject names another person than the patient')
    // An upload that only the institution chart or the catalogue cites would expire under them.
    const wouldExpire = write.type === 'Binary' && targets.has(each)
    if (homes.size > 0 || (isLoose && !wouldExpire && mayStandAlone?.(write))) continue
    write.refusal = noPatient(
      `this ${kindOf(write)} refers to no patient; give its subject as Patient/ID, contain it, ` +
        'or send it in one transaction with a resource that refers to it',
    )
  }
}

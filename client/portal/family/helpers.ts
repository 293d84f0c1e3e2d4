/** Lists and changes a patient's contacts and representatives as people, over all her hospitals. */
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { REPRESENTATIVES_MAX, type AppointmentLevel } from '../../../primitives/calls/guardians.ts'
import { SteleError } from '../../../primitives/error.ts'
import { getFamily, type FamilyView } from '../../actions/family/get-family.ts'
import {
  appointRepresentative,
  dismissRepresentative,
  nameGuardians,
  reconfirmGuardian,
  type GuardianChoices,
} from '../../actions/family/guardians.ts'
import { ensureDirective } from '../../actions/patient-consents.ts'
import { attempt } from '../../charts/own-accounts.ts'
import type { Client } from '../../create-client.ts'
import { isCurrent, storedDirectives } from '../../directives/stored.ts'
import { callPortalSigned, type PortalAddress } from '../../gateway/call.ts'
import { provenAccounts } from '../../proven-rows.ts'
import { hasChart } from '../sharing/accounts.ts'
import { getFamilyNames, type FamilyNames } from './names.ts'
import type { HelperRole } from './terms.ts'

/** As long as officers wait on a development network, so that a recovery can be tried there. */
const DEVELOPMENT_DELAY_MS = 10_000

/** One of the patient's accounts. The client signs as it. */
export interface FamilyAccount {
  readonly client: Client
  readonly member: number
  readonly at: PortalAddress
}

export interface HospitalFamily extends FamilyAccount {
  readonly family: FamilyView
  readonly isErased: boolean
  /** The accounts of her helpers that are locked, in hex. */
  readonly lockedHelpers?: readonly string[]
  /** It takes no invitation now, as when its custodian is down. */
  readonly isUnavailable: boolean
  /** Undefined if the hospital did not answer. */
  readonly names: FamilyNames['helpers'] | undefined
}

export interface Helper {
  /** Undefined for a person who was named with a command, or before hospitals kept names. */
  readonly name: string | undefined
  readonly posts: readonly (HospitalFamily & { readonly account: Uint8Array })[]
}

export interface HelperTerms {
  readonly role: HelperRole
  readonly name: string
  /** For a representative. */
  readonly level: AppointmentLevel
  /** For a representative: when the appointment ends. */
  readonly endMs?: number
  /** The person's present accounts in hex, if she invites him again. */
  readonly replaces: readonly string[]
}

const asPatient = ({ client, member }: FamilyAccount) => ({
  account: client.signer(),
  patient: client.signer().id,
  member,
  tags: undefined,
})

/** A gateway that is down hides only names, so she can still remove anybody. */
export async function readHospitalFamily(own: FamilyAccount): Promise<HospitalFamily> {
  const { client, at } = own
  const [family, isOpen, told, listed] = await Promise.all([
    getFamily(client),
    hasChart(client, asPatient(own)),
    attempt(() => getFamilyNames(client, at, client.signer().id), { attempts: 1 }),
    attempt(() => callPortalSigned(client, at, 'family_invitations', {}), { attempts: 1 }),
  ])
  return {
    ...own,
    family,
    lockedHelpers: await readLockedHelpers(client, family),
    isErased: !isOpen,
    isUnavailable: listed instanceof SteleError,
    names: told instanceof SteleError ? undefined : told.helpers,
  }
}

/** Lists the accounts of her contacts and representatives that are locked, in hex. */
export async function readLockedHelpers(
  client: Client,
  { circle, representatives }: FamilyView,
): Promise<string[]> {
  const helpers = [...(circle?.guardians ?? []), ...representatives.map(({ account }) => account)]
  if (helpers.length === 0) return []
  const rows = await provenAccounts(client, helpers, {})
  return [...rows].flatMap(([account, { suspended }]) => (suspended ? [account] : []))
}

/** Whether the position waits for her to confirm it again, because its account was recovered. */
export function awaitsConfirmation(
  { lapsed = [] }: FamilyView,
  role: HelperRole,
  account: Uint8Array,
): boolean {
  const ledgerRole = role === 'contact' ? 'guardian' : role
  return lapsed.some((each) => each.role === ledgerRole && each.account === toHex(account))
}

/**
 * Accounts with one name are one person. Those without a name, and namesakes, are matched by their
 * order, but only between hospitals that have equally many of them.
 */
export function listHelpers(hospitals: readonly HospitalFamily[], role: HelperRole): Helper[] {
  const all = hospitals.flatMap((hospital) => {
    const { circle, representatives } = hospital.family
    const accounts =
      role === 'contact' ? (circle?.guardians ?? []) : representatives.map(({ account }) => account)
    const byName = Map.groupBy(accounts, (account) => hospital.names?.[toHex(account)])
    return [...byName].flatMap(([name, same]) =>
      same.map((account, position) => ({
        name,
        key: JSON.stringify([name, position, same.length]),
        post: { ...hospital, account },
      })),
    )
  })
  return [...Map.groupBy(all, ({ key }) => key).values()].map((same) => ({
    name: same[0]!.name,
    posts: same.map(({ post }) => post),
  }))
}

function keptChoices({ circle }: FamilyView): GuardianChoices | undefined {
  if (circle === null) return undefined
  return {
    ...circle,
    accessDelayMs: Number(circle.accessDelayMs),
    recoveryDelayMs: Number(circle.recoveryDelayMs),
  }
}

/** Reads the circle again, so that it undoes no change from another device. It keeps all else. */
export async function changeContacts(
  client: Client,
  change: (present: GuardianChoices) => Partial<GuardianChoices>,
): Promise<void> {
  const present = keptChoices(await getFamily(client)) ?? { guardians: [] }
  const next = { ...present, ...change(present) }
  const threshold = Math.min(next.threshold ?? 1, next.guardians.length)
  await nameGuardians(client, threshold === 0 ? null : { ...next, threshold })
}

/** Safe to repeat. */
export async function removeHelper(
  client: Client,
  role: HelperRole,
  account: Uint8Array,
): Promise<void> {
  if (role === 'contact')
    return changeContacts(client, ({ guardians }) => ({
      guardians: guardians.filter((each) => !equalBytes(each, account)),
    }))
  const { representatives } = await getFamily(client)
  if (representatives.some((each) => equalBytes(each.account, account)))
    await dismissRepresentative(client, { representative: account })
}

/** What she refused a person must stay closed to his new account. */
async function extendRefusals(
  own: FamilyAccount,
  former: readonly string[],
  account: Uint8Array,
): Promise<void> {
  const { client } = own
  if (former.length === 0) return
  for (const stored of await storedDirectives(client, asPatient(own))) {
    if (!isCurrent(stored, client.nowMs())) continue
    const [root, ...exceptions] = stored.terms.rules
    const namesHim = root!.actors.some(
      ({ kind, value }) => kind === 'account' && former.includes(toHex(value)),
    )
    if (root!.effect !== 'deny' || !namesHim) continue
    // Her signature would make another author's exceptions hers, so those are left out.
    const isHers = equalBytes(stored.author, client.signer().id) && stored.carried === undefined
    const rules = [
      { ...root!, actors: [{ kind: 'account' as const, value: account }] },
      ...(isHers ? exceptions : []),
    ]
    await ensureDirective(client, asPatient(own), { ...stored.terms, rules })
  }
}

/** A hospital's first circle takes the choices that she has made at another. */
function firstChoices({ chain }: Client, all: readonly HospitalFamily[]): Partial<GuardianChoices> {
  return {
    ...(chain.genesis.kind === 'development' && { recoveryDelayMs: DEVELOPMENT_DELAY_MS }),
    ...all.flatMap(({ family }) => keptChoices(family) ?? [])[0],
    ...(all.some(({ family }) => family.barsOfficers) && { barsOfficers: true }),
  }
}

/** Limits the terms to the lowest level and the earliest end that the person has at any hospital. */
export function narrowTerms(terms: HelperTerms, all: readonly HospitalFamily[]): HelperTerms {
  if (terms.replaces.length === 0) return terms
  // The name finds the new accounts that an interrupted confirmation has appointed.
  const held = all.flatMap(({ family, names }) =>
    family.representatives.filter(
      ({ account }) =>
        terms.replaces.includes(toHex(account)) || names?.[toHex(account)] === terms.name,
    ),
  )
  const levels = [terms, ...held].map(({ level }) => level)
  const ends = held.flatMap(({ until }) => (until === NO_END ? [] : [Number(until)]))
  const endMs = Math.min(terms.endMs ?? Infinity, ...ends)
  const level = (['N', 'R'] as const).find((each) => levels.includes(each)) ?? terms.level
  return { ...terms, level, ...(endMs !== Infinity && { endMs }) }
}

/** Gives the account its position at one of `all` her hospitals. Safe to repeat. */
export async function installHelper(
  own: HospitalFamily,
  account: Uint8Array,
  terms: HelperTerms,
  all: readonly HospitalFamily[],
): Promise<void> {
  const { role, name, replaces } = terms
  const { client, names = {} } = own
  const isOther = (id: string): boolean => id !== toHex(account)
  const former = replaces.filter(isOther)
  const sameName = Object.keys(names).filter(
    (id) => isOther(id) && names[id]!.toLowerCase() === name.toLowerCase(),
  )
  await extendRefusals(own, [...former, ...sameName], account)
  if (role === 'representative') {
    // Another device may have changed the appointment since `own` was read.
    const family = await getFamily(client)
    const { level, endMs } = narrowTerms(terms, [...all, { ...own, family }])
    const dismissFormer = async (): Promise<void> => {
      for (const id of former) await removeHelper(client, role, fromHex(id))
    }
    // While there is room, the old appointment goes last, so that a retry still finds its limits.
    if (family.representatives.length >= REPRESENTATIVES_MAX) await dismissFormer()
    await appointRepresentative(client, { representative: account, level, untilMs: endMs })
    await dismissFormer()
    return
  }
  await reconfirmGuardian(client, account)
  await changeContacts(client, ({ guardians: present, threshold = 1 }) => {
    const kept = present.filter((each) => !former.includes(toHex(each)))
    const guardians = kept.some((each) => equalBytes(each, account)) ? kept : [...kept, account]
    if (present.length === 0) return { ...firstChoices(client, all), guardians }
    if (guardians.length <= present.length) return { guardians }
    return { guardians, threshold: Math.max(threshold, Math.floor(guardians.length / 2) + 1) }
  })
}

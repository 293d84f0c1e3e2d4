/**
 * Gives each system and member of staff a ledger account of its own, so the trail names them, and
 * admits a caller only while the ledger does.
 *
 * A profile is what the configuration or a token states about a caller. The gateway certifies it on
 * the ledger: role, licence and read-back, which is the right to read the institution's own charts.
 * A plan lists the changes to these credentials that are due.
 */
import { publishDirectory } from '../../client/actions/staff/publish-directory.ts'
import type { Client } from '../../client/create-client.ts'
import { provenPeople, withLinked } from '../../client/staff/people.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { Clients, type ClientConfig } from '../clients/clients.ts'
import { GatewayMark, readAfreshMs } from '../clients/mark.ts'
import type { GatewayContext } from '../core/context.ts'
import { barred, forbidden, unauthenticated, type Refusal } from '../core/refusal.ts'
import {
  planCertifications,
  wantedFor,
  type CertifiedCredentials,
  type Plan,
} from './certifications.ts'
import { inheritBars } from './earlier-sign-ins.ts'
import { callerKeys, callersOf, entryOf, findOrEnrol, historyOf } from './enrolled.ts'
import type { Enrolled, Profile } from './enrolled.ts'
import { ReadBackApprovals } from './read-back.ts'
import { markSignIn } from './sign-ins.ts'
import { readStanding, writeCredential } from './standing.ts'

export type { Profile }

export interface Admitted {
  /** If set, this height includes every block that was committed before the call. */
  readonly height: number | undefined
  /** Signs as the caller's own account. */
  readonly client: Client
  /**
   * The profile with the name, role and read-back in force, which may differ from those asked for.
   */
  readonly profile: Profile
}

/** An administrator's change of a person's name reaches her requests after at most this long. */
const NAME_AGE_MS_MAX = 60_000
/** So does a change of her links, once her sign-in has been admitted. */
const LINKS_AGE_MS_MAX = 60_000

const UNSIGNED_READ_BACK =
  "this client's account is in the read-back group, but the client was added without read-back; the operator must run `stele identity group remove urn:stele:read-back`"

/** The cached state of one caller, which all of its requests share. */
interface CachedCaller {
  /** When the name was last compared with the staff directory. */
  namedAtMs?: number
  /** When a sign-in last passed `#requireMatched`. */
  matchedAtMs?: number
  readonly client: Client
  enrolled: Enrolled
  /** The newest token's profile, so that two valid tokens cannot switch a role back and forth. */
  newest: Profile
  /** The ledger knows that the account is a member of staff's sign-in. */
  isDeclaredSignIn?: boolean
}

export class CallerAccounts {
  readonly #context: GatewayContext
  readonly #callers = new Map<string, CachedCaller>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async clientOf(profile: Profile): Promise<Client> {
    return (await this.admit(profile)).client
  }

  /**
   * Enrols the caller on first use, and renews what the gateway has certified. Asks the ledger every
   * time. Throws `GATEWAY_FORBIDDEN` if an administrator has suspended the account, or has ended its
   * role or licence.
   */
  async admit(requested: Profile): Promise<Admitted> {
    const clients = this.#context.service(Clients)
    if (clients.wasRemoved(requested)) throw unauthenticated('the client is no longer registered')
    const configured = clients.ofProfile(requested)
    await this.#context.service(GatewayMark).require(configured?.isRegistered)
    const effective = withPresentSettings(requested, configured)
    const { id, accountOf } = effective
    // A profile without an account of its own is admitted as the one whose account it uses.
    if (accountOf !== undefined) {
      const shared = await this.admit({ ...effective, id: accountOf, accountOf: undefined })
      return { ...shared, profile: { ...shared.profile, id, accountOf } }
    }
    const caller = this.#callers.get(effective.id) ?? (await this.#loadCaller(effective))
    if (isAtLeastAsNew(effective, caller.newest)) caller.newest = effective

    const readBackApproval = effective.readBack
      ? this.#context.service(ReadBackApprovals).require(caller.client.signer().id)
      : undefined
    // Both are asked together to save round trips. A missing approval is thrown below, after the
    // name is published.
    const [onLedger] = await Promise.all([
      readAndPlan(this.#context, caller.enrolled, caller.newest),
      Promise.allSettled([readBackApproval]),
    ])
    // Declare the sign-in before certifying a role, so that the account never reads without the
    // refusals that name its colleagues.
    if (isStaffSignIn(effective) && !caller.isDeclaredSignIn) await this.#declareSignIn(caller)
    if (hasNewName(caller)) await this.#publishName(caller)
    await readBackApproval
    // This follows the name, by which an administrator finds the account, and precedes any role.
    if (caller.isDeclaredSignIn) await this.#requireMatched(caller)

    const isUnchanged = needsNoChange(caller, onLedger.plan)
    const credentials = isUnchanged ? onLedger.held : await this.#certify(caller)
    if (effective.kind === 'clinician') await this.#refreshName(caller)

    const nowMs = Date.now()
    const hasReadBack = credentials.readBack !== undefined && nowMs < credentials.readBack.untilMs
    // An administrator alone can replace this client's keys, so its account must not read back.
    const wasAddedWithoutReadBack = configured?.isRegistered && !configured.readBack
    if (wasAddedWithoutReadBack && hasReadBack) throw forbidden(UNSIGNED_READ_BACK)
    const profile = {
      ...effective,
      name: caller.enrolled.name,
      role: roleInForce(credentials, nowMs),
      readBack: effective.readBack && hasReadBack,
    }
    return { client: caller.client, profile, height: isUnchanged ? onLedger.height : undefined }
  }

  /** Returns the cached caller. The first call finds or enrols its account, and fills the cache. */
  #loadCaller(profile: Profile): Promise<CachedCaller> {
    const context = this.#context
    return this.#exclusive(profile.id, async () => {
      const loadedMeanwhile = this.#callers.get(profile.id)
      if (loadedMeanwhile !== undefined) return loadedMeanwhile
      const enrolled = await findOrEnrol(context, profile)
      const { keys } = callerKeys((label) => context.secret(label), profile.id)
      const client = context.clientOf({ id: fromHex(enrolled.account), ...keys })
      const caller = { client, enrolled, newest: profile }
      this.#callers.set(profile.id, caller)
      return caller
    })
  }

  #declareSignIn(caller: CachedCaller): Promise<void> {
    return this.#exclusive(caller.enrolled.id, async () => {
      caller.isDeclaredSignIn ||= await markSignIn(this.#context, fromHex(caller.enrolled.account))
    })
  }

  /** At a gateway that started afresh, throws unless the sign-in is matched and inherits no bar. */
  async #requireMatched(caller: CachedCaller): Promise<void> {
    const context = this.#context
    const isRecent = (): boolean =>
      performance.now() - (caller.matchedAtMs ?? -Infinity) < LINKS_AGE_MS_MAX
    if (isRecent()) return
    await this.#exclusive(caller.enrolled.id, async () => {
      if (isRecent()) return
      const afreshMs = await readAfreshMs(context)
      if (afreshMs !== undefined) {
        const { enrolled, newest } = caller
        const { earlier, isSuspended } = await inheritBars(context, enrolled, newest.role, afreshMs)
        const inheritedFrom = [...(enrolled.inheritedFrom ?? []), ...earlier]
        if (earlier.length > 0) await this.#save(caller, { inheritedFrom })
        if (isSuspended) throw suspendedRefusal(enrolled.account)
      }
      caller.matchedAtMs = performance.now()
    })
  }

  /** Writes the planned certifications, and returns what the account holds afterwards. */
  #certify(caller: CachedCaller): Promise<CertifiedCredentials> {
    const context = this.#context
    const account = fromHex(caller.enrolled.account)
    return this.#exclusive(caller.enrolled.id, async () => {
      // Read again just before writing, because the ledger cannot make a write conditional.
      const { held, plan } = await readAndPlan(context, caller.enrolled, caller.newest)
      const writes = await Promise.allSettled(
        plan.changes.map(([credential, change]) =>
          writeCredential(context, account, credential, change),
        ),
      )
      const failed = plan.changes.filter((_, at) => writes[at]!.status === 'rejected')
      const before = historyOf(caller.enrolled).granted
      // A credential that is granted but missing counts as withdrawn, so one whose first write
      // failed must not be remembered as granted.
      const granted = plan.granted.filter(
        (credential) =>
          before.includes(credential) || !failed.some(([each]) => each === credential),
      )
      await this.#save(caller, { granted })
      for (const write of writes) if (write.status === 'rejected') throw write.reason
      return { ...held, ...Object.fromEntries(plan.changes) }
    })
  }

  /**
   * Lists the caller in the staff directory. It leaves an entry alone that an administrator has
   * added, renamed, marked as left or deleted.
   */
  #publishName(caller: CachedCaller): Promise<void> {
    return this.#exclusive(caller.enrolled.id, async () => {
      if (!hasNewName(caller)) return
      const { enrolled } = caller
      const { name } = enrolled.kind === 'service' ? caller.newest : enrolled
      const account = fromHex(enrolled.account)
      const entry = await entryOf(this.#context, account)
      const isUntouched = entry
        ? entry.name === enrolled.name && !entry.left
        : enrolled.isUnlisted === true
      if (isUntouched) {
        const add = [{ account, name, title: entry?.title }]
        await publishDirectory(this.#context.institution.client, { add })
      }
      await this.#save(caller, { name, isUnlisted: false })
    })
  }

  /** Takes a person's name from the staff directory, so that audit entries and records state it. */
  async #refreshName(caller: CachedCaller): Promise<void> {
    const { namedAtMs } = caller
    if (namedAtMs !== undefined && performance.now() - namedAtMs < NAME_AGE_MS_MAX) return
    const own = [caller.client.signer().id]
    const linked = withLinked(await provenPeople(this.#context.institution.client, own), own)
    const entries = await Promise.all(linked.map((account) => entryOf(this.#context, account)))
    // The first of her linked accounts that is listed gives the name.
    const { name } = entries.find(Boolean) ?? caller.enrolled
    if (name !== caller.enrolled.name)
      await this.#exclusive(caller.enrolled.id, () => this.#save(caller, { name }))
    caller.namedAtMs = performance.now()
  }

  /** Stores a change of the caller's row, and then puts it into `caller.enrolled`. */
  async #save(caller: CachedCaller, change: Partial<Enrolled>): Promise<void> {
    const changed = { ...caller.enrolled, ...change }
    const store = await callersOf(this.#context)
    await store.put(changed.id, changed)
    caller.enrolled = changed
  }

  async #exclusive<T>(id: string, task: () => Promise<T>): Promise<T> {
    return (await callersOf(this.#context)).exclusive(id, task)
  }
}

export const suspendedRefusal = (account: string): Refusal =>
  barred('suspended', `the account ${account} is suspended`)

/** Reads what the account holds, and plans the changes. Throws if the caller is shut out. */
export async function readAndPlan(
  context: GatewayContext,
  enrolled: Enrolled,
  newest: Profile,
): Promise<{ held: CertifiedCredentials; plan: Plan; height: number | undefined }> {
  const { account } = enrolled
  const { suspended, held, height } = await readStanding(context, fromHex(account))
  if (suspended) throw suspendedRefusal(account)
  const key = context.secret(`certifications ${account}`)
  const wanted = wantedFor(newest.role, newest.readBack)
  const plan = planCertifications(key, { held, wanted, history: historyOf(enrolled) }, Date.now())
  if (plan.ended !== undefined) {
    const message = `the ${plan.ended} of the account ${account} has ended; only an administrator can certify it again`
    throw barred(plan.ended, message)
  }
  return { held, plan, height }
}

/**
 * Replaces a registered client's name, role and read-back with its present settings. Otherwise work
 * that began before the client was changed would certify its former role again.
 */
export function withPresentSettings(profile: Profile, client: ClientConfig | undefined): Profile {
  if (!client?.isRegistered) return profile
  return { ...profile, name: client.name, role: client.role, readBack: client.readBack }
}

/** Whether a member of staff herself signs in, rather than a system or her applications. */
const isStaffSignIn = ({ kind, isStandIn }: Profile): boolean => kind === 'clinician' && !isStandIn

/**
 * Whether the directory needs the caller's name. Only a system's later names count, since the
 * operator sets them, whereas people can edit their own at the identity provider.
 */
const hasNewName = ({ enrolled, newest }: CachedCaller): boolean =>
  enrolled.isUnlisted === true || (newest.kind === 'service' && newest.name !== enrolled.name)

/** Compares the times of two profiles' tokens. A profile without a token always counts as new. */
const isAtLeastAsNew = (profile: Profile, other: Profile): boolean =>
  (profile.issuedAtS ?? Infinity) >= (other.issuedAtS ?? 0)

export function roleInForce({ role }: CertifiedCredentials, nowMs: number): Role | undefined {
  const value = role && nowMs < role.untilMs ? role.value : undefined
  return (Object.keys(ROLES) as Role[]).find((name) => ROLES[name] === value)
}

const needsNoChange = ({ enrolled }: CachedCaller, { changes, granted }: Plan): boolean =>
  changes.length === 0 && granted.join() === historyOf(enrolled).granted.join()

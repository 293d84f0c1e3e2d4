/**
 * Gives each system and member of staff a ledger account of its own, so the trail names them, and
 * admits a caller only while the ledger does.
 */
import { publishDirectory } from '../../client/actions/publish-directory.ts'
import type { Client } from '../../client/create-client.ts'
import { provenPeople, withLinked } from '../../client/staff/people.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { Clients } from '../clients/clients.ts'
import { GatewayMark } from '../clients/mark.ts'
import type { GatewayContext } from '../core/context.ts'
import { barred, forbidden, unauthenticated } from '../core/refusal.ts'
import { planCertifications, wantedFor, type Held, type Plan } from './certifications.ts'
import { callerKeys, callersOf, entryOf, findOrEnrol, historyOf } from './enrolled.ts'
import type { Enrolled, Profile } from './enrolled.ts'
import { ReadBackApprovals } from './read-back.ts'
import { markSignIn } from './sign-ins.ts'
import { readStanding, writeFact } from './standing.ts'

export type { Profile }

export interface Admitted {
  /** If set, this height includes every block that was committed before the call. */
  readonly height: number | undefined
  /** Signs as the caller's own account. */
  readonly client: Client
  /** With the name, role and read-back that hold, which may not be those that were asked for. */
  readonly profile: Profile
}

/** An administrator's change of a person's name reaches her requests after at most this long. */
const NAME_AGE_MS_MAX = 60_000

const UNSIGNED_READ_BACK =
  "this client's account is in the read-back group, but the client was added without read-back; the operator must run `stele identity group remove urn:stele:read-back`"

interface Known {
  /** When the name was last compared with the staff directory. */
  namedAtMs?: number
  readonly client: Client
  enrolled: Enrolled
  /** From the newest token, so that two valid tokens cannot switch a role back and forth. */
  newest: Profile
  /** The ledger knows that the account is a sign-in. */
  isMarked?: boolean
}

export class CallerAccounts {
  readonly #context: GatewayContext
  readonly #known = new Map<string, Known>()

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
  async admit(asked: Profile): Promise<Admitted> {
    const clients = this.#context.service(Clients)
    if (clients.wasRemoved(asked)) throw unauthenticated('the client is no longer registered')
    // Work that began before a client was changed must not certify its former role again.
    const system = clients.ofProfile(asked)
    await this.#context.service(GatewayMark).require(system?.isRegistered)
    const stated = system?.isRegistered
      ? { ...asked, name: system.name, role: system.role, readBack: system.readBack }
      : asked
    const { id, accountOf } = stated
    if (accountOf !== undefined) {
      const shared = await this.admit({ ...stated, id: accountOf, accountOf: undefined })
      return { ...shared, profile: { ...shared.profile, id, accountOf } }
    }
    const known = this.#known.get(stated.id) ?? (await this.#open(stated))
    if ((stated.issuedAtS ?? Infinity) >= (known.newest.issuedAtS ?? 0)) known.newest = stated
    const approving = stated.readBack
      ? this.#context.service(ReadBackApprovals).require(known.client.signer().id)
      : undefined
    // Asked together to save round trips. A missing approval is thrown below, after the name is published.
    const [checked] = await Promise.all([this.#check(known), Promise.allSettled([approving])])
    // Before the account gets a role, so that it never reads without its colleagues' refusals.
    if (stated.kind === 'clinician' && !stated.isStandIn && !known.isMarked)
      await this.#markSignIn(known)
    if (hasNewName(known)) await this.#publishName(known)
    await approving
    const isUnchanged = isCurrent(known, checked.plan)
    const held = isUnchanged ? checked.held : await this.#certify(known)
    if (stated.kind === 'clinician') await this.#followName(known)
    const nowMs = Date.now()
    // An administrator alone can replace this client's keys, so its account must not read back.
    if (system?.isRegistered && !system.readBack && nowMs < (held.readBack?.untilMs ?? 0))
      throw forbidden(UNSIGNED_READ_BACK)
    const roleValue = held.role && nowMs < held.role.untilMs ? held.role.value : undefined
    const profile = {
      ...stated,
      name: known.enrolled.name,
      role: (Object.keys(ROLES) as Role[]).find((role) => ROLES[role] === roleValue),
      readBack: stated.readBack && nowMs < (held.readBack?.untilMs ?? 0),
    }
    return { client: known.client, profile, height: isUnchanged ? checked.height : undefined }
  }

  #open(profile: Profile): Promise<Known> {
    const context = this.#context
    return this.#exclusive(profile.id, async () => {
      const opened = this.#known.get(profile.id)
      if (opened !== undefined) return opened
      const enrolled = await findOrEnrol(context, profile)
      const { keys } = callerKeys((label) => context.secret(label), profile.id)
      const client = context.clientOf({ id: fromHex(enrolled.account), ...keys })
      const known = { client, enrolled, newest: profile }
      this.#known.set(profile.id, known)
      return known
    })
  }

  async #check({
    enrolled,
    newest,
  }: Known): Promise<{ held: Held; plan: Plan; height: number | undefined }> {
    const { account } = enrolled
    const { suspended, held, height } = await readStanding(this.#context, fromHex(account))
    if (suspended) throw barred('suspended', `the account ${account} is suspended`)
    const key = this.#context.secret(`certifications ${account}`)
    const wanted = wantedFor(newest.role, newest.readBack)
    const plan = planCertifications(key, { held, wanted, history: historyOf(enrolled) }, Date.now())
    if (plan.ended !== undefined) {
      const message = `the ${plan.ended} of the account ${account} has ended; only an administrator can certify it again`
      throw barred(plan.ended, message)
    }
    return { held, plan, height }
  }

  #markSignIn(known: Known): Promise<void> {
    return this.#exclusive(known.enrolled.id, async () => {
      known.isMarked ||= await markSignIn(this.#context, fromHex(known.enrolled.account))
    })
  }

  /** Returns what the account holds afterwards. */
  #certify(known: Known): Promise<Held> {
    const context = this.#context
    const account = fromHex(known.enrolled.account)
    return this.#exclusive(known.enrolled.id, async () => {
      // Read again just before writing, because the ledger cannot make a write conditional.
      const { held, plan } = await this.#check(known)
      const writes = await Promise.allSettled(
        plan.changes.map(([fact, change]) => writeFact(context, account, fact, change)),
      )
      const failed = plan.changes.filter((_, at) => writes[at]!.status === 'rejected')
      const before = historyOf(known.enrolled).granted
      const granted = plan.granted.filter(
        (fact) => before.includes(fact) || !failed.some(([each]) => each === fact),
      )
      await this.#save(known, { granted })
      for (const write of writes) if (write.status === 'rejected') throw write.reason
      return { ...held, ...Object.fromEntries(plan.changes) }
    })
  }

  /** Leaves an entry alone that an administrator has added, renamed, marked as left or deleted. */
  #publishName(known: Known): Promise<void> {
    return this.#exclusive(known.enrolled.id, async () => {
      if (!hasNewName(known)) return
      const { enrolled } = known
      const { name } = enrolled.kind === 'service' ? known.newest : enrolled
      const account = fromHex(enrolled.account)
      const entry = await entryOf(this.#context, account)
      if (entry ? entry.name === enrolled.name && !entry.left : enrolled.isUnlisted === true) {
        const add = [{ account, name, title: entry?.title }]
        await publishDirectory(this.#context.institution.client, { add })
      }
      await this.#save(known, { name, isUnlisted: false })
    })
  }

  /** Each audit entry and each record states the name that holds when it is made. */
  async #followName(known: Known): Promise<void> {
    if (performance.now() - (known.namedAtMs ?? -Infinity) < NAME_AGE_MS_MAX) return
    const own = [known.client.signer().id]
    const linked = withLinked(await provenPeople(this.#context.institution.client, own), own)
    const entries = await Promise.all(linked.map((account) => entryOf(this.#context, account)))
    const { name } = entries.find(Boolean) ?? known.enrolled
    if (name !== known.enrolled.name)
      await this.#exclusive(known.enrolled.id, () => this.#save(known, { name }))
    known.namedAtMs = performance.now()
  }

  async #save(known: Known, change: Partial<Enrolled>): Promise<void> {
    const changed = { ...known.enrolled, ...change }
    await (await callersOf(this.#context)).put(changed.id, changed)
    known.enrolled = changed
  }

  async #exclusive<T>(id: string, task: () => Promise<T>): Promise<T> {
    return (await callersOf(this.#context)).exclusive(id, task)
  }
}

/** The operator names a system in the configuration. People can edit their names at the provider. */
const hasNewName = ({ enrolled, newest }: Known): boolean =>
  enrolled.isUnlisted === true || (newest.kind === 'service' && newest.name !== enrolled.name)

const isCurrent = ({ enrolled }: Known, { changes, granted }: Plan): boolean =>
  changes.length === 0 && granted.join() === historyOf(enrolled).granted.join()

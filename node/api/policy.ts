/** The `policy` methods, which tell a form the purposes that it can offer. */
import { decideUse, isAuthority, type UseSources } from '../../contracts/access/authority.ts'
import { liveConsents } from '../../contracts/consent/basis.ts'
import { liveDirectives } from '../../contracts/consent/directives.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { accountsOfPerson, lendersTo } from '../../contracts/identity/persons.ts'
import { readRoster } from '../../contracts/membership/members.ts'
import { compile } from '../../contracts/policy/compiled.ts'
import { policyInForce } from '../../contracts/policy/in-force.ts'
import { principalOf } from '../../contracts/policy/principal.ts'
import { possibleHolders, reachByPurpose } from '../../contracts/policy/reach.ts'
import type { Reach, ReachQuestion } from '../../contracts/policy/reach.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { purposeCovers, PURPOSES, type Purpose } from '../../primitives/calls/purposes.ts'
import type { PolicyPort } from '../../rpc/methods/policy.ts'
import type { AllowedPurpose } from '../../rpc/shapes/policy.ts'
import { Turns } from './turns.ts'

type Action = ReachQuestion['action']

export class NodePolicy implements PolicyPort {
  readonly #sources: () => UseSources
  readonly #turns = new Turns()

  /** `sources` gives the present state, which is valid only until the next `await`. */
  constructor(sources: () => UseSources) {
    this.#sources = sources
  }

  readonly purposes: PolicyPort['purposes'] = async (asked, caller) => {
    const { account, member, action = 'read' } = asked
    if (account === undefined) return { items: await this.#forStaff(member, action) }
    // A consent for another person reaches their linked accounts too.
    const id = fromHex(account)
    const ids = account === caller.account ? [id] : accountsOfPerson(this.#sources(), id)
    const reach = await this.#forAccounts(ids, action)
    return { items: [...reach].map(([purpose, each]) => ({ purpose, limited: each !== 'all' })) }
  }

  readonly chartPurposes: PolicyPort['chartPurposes'] = async (patient, caller) => {
    const pair = { subject: fromHex(patient), requester: fromHex(caller.account) }
    const fitting: Purpose[] = []
    const named: Purpose[] = []
    for (const purpose of (await this.#forAccounts([pair.requester], 'read')).keys()) {
      // A reader must claim an emergency deliberately.
      if (purposeCovers('ETREAT', purpose)) continue
      await this.#turns.next()
      const sources = this.#sources()
      const use = { ...pair, purpose }
      if (!isShared(sources, use)) continue
      fitting.push(purpose)
      if (isShared(sources, use, consentsNaming(sources, use))) named.push(purpose)
    }
    const isWidest = (purpose: Purpose): boolean =>
      !fitting.some((other) => other !== purpose && purposeCovers(other, purpose))
    return { purposes: fitting.filter((each) => isWidest(each) || named.includes(each)) }
  }

  #forAccounts(ids: readonly Uint8Array[], action: Action): Promise<Map<Purpose, Reach>> {
    const { reader, timeMs, parameters } = this.#sources()
    const { policy } = policyInForce(reader, parameters)
    const compiled = compile(policy)
    const uses = (name: string): boolean => compiled.uses(name)
    const principals = ids
      .filter((id) => reader.get(accounts, id)?.suspended === false)
      .map((id) => principalOf({ reader, timeMs, declared: policy.attributes, uses }, id))
      .filter((principal) => principal !== undefined)
    const custodians = readRoster(reader).members
    return this.#reach({ policy: compiled, principals, action, custodians, timeMs })
  }

  async #forStaff(member: number | undefined, action: Action): Promise<AllowedPurpose[]> {
    const { reader, timeMs, parameters } = this.#sources()
    const { policy } = policyInForce(reader, parameters)
    const custodians = readRoster(reader).members
    const members = custodians.filter((each) => member === undefined || each === member)
    const question = { policy: compile(policy), action, custodians, timeMs }
    const byRole: { role: Role; reach: Map<Purpose, Reach> }[] = []
    for (const role of Object.keys(ROLES) as Role[]) {
      const principals = possibleHolders(question.policy, policy.attributes, { role, members })
      byRole.push({ role, reach: await this.#reach({ ...question, principals }) })
    }
    return PURPOSES.flatMap((purpose) => {
      const allowed = byRole.filter(({ reach }) => reach.has(purpose))
      if (allowed.length === 0) return []
      const limited = allowed.some(({ reach }) => reach.get(purpose) !== 'all')
      return [{ purpose, limited, roles: allowed.map(({ role }) => role) }]
    })
  }

  async #reach(question: ReachQuestion): Promise<Map<Purpose, Reach>> {
    const steps = reachByPurpose(question)
    for (;;) {
      const step = steps.next()
      if (step.done) return step.value
      await this.#turns.next()
    }
  }
}

interface Reading {
  readonly subject: Uint8Array
  readonly requester: Uint8Array
  readonly purpose: Purpose
}

/** Whether a consent or the implicit policy permits the reading. `only` limits the consents. */
function isShared(sources: UseSources, reading: Reading, only?: readonly Uint8Array[]): boolean {
  const use = { ...reading, action: 'read', part: 'body', capacity: 'self' } as const
  const outcome = decideUse(sources, { ...use, readerKey: new Uint8Array(32) }, only)
  return isAuthority(outcome) && ['consent', 'implicit'].includes(outcome.overall.cause)
}

/** A consent that names a narrow purpose may open more than another for a wider one. */
function consentsNaming(sources: UseSources, reading: Reading): Uint8Array[] {
  const { reader } = sources
  const { subject, requester, purpose } = reading
  const { member } = reader.get(accounts, requester)!
  const lenders = lendersTo(sources, requester)
  const grants = liveConsents(reader, subject, requester, member, lenders)
  return [
    ...grants.filter(({ terms }) => terms.purposes.includes(purpose)),
    ...liveDirectives(reader, subject).filter(({ terms }) =>
      terms.rules[0]!.purposes.includes(purpose),
    ),
  ].map(({ id }) => id)
}

/**
 * Drafts the policy that gives an existing network the roles of today's default policy.
 *
 * Every rule and setting in force stays as it is. A new role gets a copy of each rule that names a
 * comparable role, so the consortium's conditions, such as a licence, bind the new role too.
 */
import { CompiledPolicy } from '../../contracts/policy/compiled.ts'
import { possibleHolders, reachByPurpose } from '../../contracts/policy/reach.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import { formatPolicyFile, parsePolicyFile } from '../../primitives/policy/policy-file.ts'
import type { PolicyRule } from '../../primitives/policy/policy-rules.ts'
import type { ConsortiumPolicy, DeclaredAttribute } from '../../primitives/policy/policy.ts'
import { getPolicy, listPolicyProposals } from '../../client/actions/policy.ts'
import type { PolicyProposal } from '../../client/actions/policy.ts'
import type { Client } from '../../client/create-client.ts'
import { errorCode } from '../../primitives/error.ts'

interface Addition {
  readonly id: string
  /** What the roles gain, in words for the operator. */
  readonly words: string
  readonly roles: readonly Role[]
  /** The first of these that a permit names for the scope is the comparable role. */
  readonly models: readonly Role[]
  /** The Cedar conditions, one to a line, that limit each copied rule to the purpose. */
  readonly scope: string
}

const ADDITIONS: readonly Addition[] = [
  {
    id: 'treating-roles',
    words: 'read for treatment',
    roles: ['midwife', 'paramedic', 'dentist', 'therapist', 'care-coordinator'],
    models: ['nurse', 'physician'],
    scope:
      'when { context.purpose in Purpose::"TREAT" }\nunless { context.purpose in [Purpose::"ETREAT"] }',
  },
  {
    id: 'emergency-roles',
    words: 'break the glass',
    roles: ['midwife', 'paramedic'],
    models: ['nurse', 'physician'],
    scope: 'when { context.purpose in Purpose::"ETREAT" }',
  },
  {
    id: 'public-health-roles',
    words: 'read for public health',
    roles: ['public-health-officer'],
    models: ['researcher'],
    scope: 'when { context.purpose in Purpose::"PUBHLTH" }',
  },
]

/** A Cedar test of the role, such as `principal.role == Role::"nurse"`. Group 1 is the operator. */
const ROLE_TEST = /principal\s*\.\s*role\s*(==|!=|in)\s*(Role\s*::\s*"[\w-]+"|\[[^\]]*\])/g

interface Network {
  readonly members: readonly number[]
  readonly timeMs: bigint
}

export interface PolicyDraft {
  readonly source: string
  /** What the draft allows, such as "break the glass: midwife, paramedic". */
  readonly gains: readonly string[]
}

const namesRole = (text: string, role: Role): boolean => text.includes(`"${role}"`)

/** The rule after its effect, for `roles` in place of `comparableRole`, and only within `scope`. */
function copyConditions(
  rule: PolicyRule,
  comparableRole: Role,
  { roles, scope }: Addition,
): string {
  const isNewRole = `principal.role in [${roles.map((role) => `Role::"${role}"`).join(', ')}]`
  const effect = rule.tokens.find(({ text }) => text === rule.effect)!
  const copied = rule.text
    .slice(effect.at - rule.at + effect.text.length, -1)
    .replaceAll(ROLE_TEST, (test, operator: string) => {
      if (!namesRole(test, comparableRole)) return test
      return operator === '!=' ? `!(${isNewRole})` : isNewRole
    })
    // What remains tests the role in another way, as in `[…].contains(principal.role)`. With the
    // principal's own role in place of the comparable one, that test holds as it did for that role.
    .replaceAll(new RegExp(`Role\\s*::\\s*"${comparableRole}"`, 'g'), 'principal.role')
  const guards = [`when { ${isNewRole} }`, ...scope.split('\n')]
  return [copied, ...guards.filter((guard) => !copied.includes(guard))].join('\n')
}

/** Whether a permit with these conditions can let the role read or search. */
function canApply(
  conditions: string,
  role: Role,
  declared: readonly DeclaredAttribute[],
  { members, timeMs }: Network,
): boolean {
  const policy = new CompiledPolicy(`permit${conditions};`)
  const principals = possibleHolders(policy, declared, { role, members })
  return (['read', 'search'] as const).some((action) => {
    const steps = reachByPurpose({ policy, principals, action, custodians: members, timeMs })
    let step = steps.next()
    while (!step.done) step = steps.next()
    return step.value.size > 0
  })
}

/**
 * Copies the rules that name `comparableRole`, for the new roles. Empty if no permit would apply to
 * them.
 */
function copyRules(
  rules: readonly PolicyRule[],
  comparableRole: Role,
  addition: Addition,
  declared: readonly DeclaredAttribute[],
  network: Network,
): string[] {
  const copies = rules
    .filter(({ text }) => namesRole(text, comparableRole))
    .map((rule) => ({
      effect: rule.effect,
      conditions: copyConditions(rule, comparableRole, addition),
    }))
    .filter(
      ({ effect, conditions }) =>
        effect === 'forbid' || canApply(conditions, addition.roles[0]!, declared, network),
    )
  if (copies.every(({ effect }) => effect === 'forbid')) return []
  return copies.map(({ effect, conditions }) => `${effect}${conditions};`)
}

/**
 * Appends the rules for the new roles to a policy. Undefined if there is nothing to add. A role
 * that a permit already names is left as it is.
 */
export function draftPolicyUpgrade(
  policy: ConsortiumPolicy,
  network: Network,
): PolicyDraft | undefined {
  const source = formatPolicyFile(policy)
  const { rules } = parsePolicyFile(source)
  const isNamedByPermit = (role: Role): boolean =>
    rules.some(({ effect, text }) => effect === 'permit' && namesRole(text, role))
  const ids = new Set(rules.map(({ id }) => id))
  const added: string[] = []
  const gains: string[] = []
  for (const addition of ADDITIONS) {
    const roles = addition.roles.filter((role) => !isNamedByPermit(role))
    if (roles.length === 0) continue
    const copies = addition.models
      .map((comparableRole) =>
        copyRules(rules, comparableRole, { ...addition, roles }, policy.attributes, network),
      )
      .find(({ length }) => length > 0)
    if (copies === undefined) continue
    gains.push(`${addition.words}: ${roles.join(', ').replaceAll('-', ' ')}`)
    for (const copy of copies) {
      let id = addition.id
      for (let number = 2; ids.has(id); number++) id = `${addition.id}-${number}`
      ids.add(id)
      added.push(`\n@id("${id}")\n${copy}\n`)
    }
  }
  return added.length === 0 ? undefined : { source: source + added.join(''), gains }
}

export interface PolicyUpgrade extends PolicyDraft {
  readonly replaces: number
  /** Set if a member has proposed exactly this draft, and the vote is open. */
  readonly proposal: PolicyProposal | undefined
}

/** The draft for the policy in force. Undefined also before the network has a Cedar policy. */
export async function findPolicyUpgrade(client: Client): Promise<PolicyUpgrade | undefined> {
  const inForce = await getPolicy(client).catch((error: unknown) => {
    if (errorCode(error) !== 'UPGRADE_VOTE_MISSING') throw error
    return undefined
  })
  if (inForce === undefined) return undefined
  const membership = await client.call('cluster_membership', {})
  const members = membership.members.map(({ member }) => member)
  const draft = draftPolicyUpgrade(inForce, { members, timeMs: BigInt(client.nowMs()) })
  if (draft === undefined) return undefined
  const collapseSpaces = (text: string): string => text.replaceAll(/\s+/g, ' ')
  const proposal = (await listPolicyProposals(client)).find(
    ({ state, source }) =>
      state === 'open' && collapseSpaces(source) === collapseSpaces(draft.source),
  )
  return { ...draft, replaces: inForce.version, proposal }
}

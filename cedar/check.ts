/**
 * Checks a policy file against the schema, before it is proposed or voted on. Cedar's validator
 * changes between versions, so this never runs inside a block.
 */
import type { DetailedError, ValidationError } from '@cedar-policy/cedar-wasm/nodejs'
import { nearestWord } from '../primitives/nearest-word.ts'
import type { ConsortiumPolicy } from '../primitives/policy/policy.ts'
import {
  describeProblem,
  invalidPolicy,
  parsePolicyFile,
} from '../primitives/policy/policy-file.ts'
import type { PolicyFile } from '../primitives/policy/policy-file.ts'
import type { PolicyProblem, PolicyRule } from '../primitives/policy/policy-rules.ts'
import { entityType, schemaText, vocabulary } from '../primitives/policy/policy-schema.ts'
import { policySet, withEngine } from './engine.ts'

export interface CheckedPolicy {
  readonly policy: ConsortiumPolicy
  /** The ids, in the order of the file. */
  readonly rules: readonly string[]
  readonly warnings: readonly string[]
}

/** Better advice than the validator's, for two common mistakes. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /^the types (?:String and \w+|\w+ and String) are not/,
    'write a value with its type, as in Role::"nurse"',
  ],
  [/^attribute `field` in context/, 'only a rule for action == Action::"search" can use it'],
]

/** Throws `POLICY_INVALID` with the line and rule of each problem. */
export function checkPolicy(source: string): CheckedPolicy {
  const file = parsePolicyFile(source)
  const { policy, rules } = file
  const problems = rules.flatMap((rule) => [
    ...syntaxErrors(file, rule),
    ...unknownValues(file, rule),
  ])
  if (problems.length > 0) throw invalidPolicy(problems)

  const { validationErrors, validationWarnings } = withEngine(({ cedar }) => {
    const schema = schemaText(policy.attributes)
    const answer = cedar.validate({ schema, policies: policySet(rules) })
    if (answer.type === 'failure') throw new Error(answer.errors[0]?.message)
    return answer
  })
  if (validationErrors.length > 0) throw invalidPolicy(located(file, validationErrors))
  const warnings = [...located(file, validationWarnings).map(describeProblem), ...omissions(rules)]
  return { policy, rules: rules.map(({ id }) => id), warnings }
}

function syntaxErrors(file: PolicyFile, rule: PolicyRule): PolicyProblem[] {
  const answer = withEngine(({ cedar }) => cedar.checkParsePolicySet(policySet([rule])))
  return answer.type === 'success' ? [] : [problemOf(file, rule, answer.errors[0]!)]
}

/** The validator does not know the purposes, and suggests no spelling for other values. */
function unknownValues(file: PolicyFile, { id, tokens }: PolicyRule): PolicyProblem[] {
  const types = [...vocabulary(file.policy.attributes)]
  return tokens.flatMap(({ text, at }, i) => {
    if (!text.startsWith('"') || tokens[i - 1]?.text !== '::') return []
    const type = tokens[i - 2]?.text
    const value = text.slice(1, -1)
    const problem = (message: string): PolicyProblem[] => [
      { line: file.lineOf(at), rule: id, message },
    ]
    if (type === 'Requester' || type === 'Data') {
      return problem('a policy cannot name one requester or record; use their attributes')
    }
    const values = types.find(([name]) => entityType(name) === type)?.[1]
    if (values === undefined || values.includes(value)) return []
    const meant = nearestWord(value, values)
    const hint =
      meant === undefined ? `it is one of ${values.join(', ')}` : `did you mean "${meant}"?`
    return problem(`${type}::${text} does not exist; ${hint}`)
  })
}

/** In the order of the file, and once each: the validator reports an error for every action. */
function located(file: PolicyFile, findings: readonly ValidationError[]): PolicyProblem[] {
  const problems = findings.map(({ policyId, error }) =>
    problemOf(
      file,
      file.rules.find(({ id }) => id === policyId)!,
      error,
    ),
  )
  const distinct = new Map(problems.map((problem) => [describeProblem(problem), problem]))
  return [...distinct.values()].sort((a, b) => a.line - b.line || (a.message < b.message ? -1 : 1))
}

function problemOf(file: PolicyFile, rule: PolicyRule, error: DetailedError): PolicyProblem {
  const [place] = error.sourceLocations ?? []
  const message = error.message
    .replace(/^(?:for policy `.*?`, |failed to parse policy .*?: )/, '')
    .replace(/ for Action::"\w+"/, '')
  const help = HINTS.find(([pattern]) => pattern.test(message))?.[1] ?? error.help ?? place?.label
  const line = file.lineOf(rule.at + (place?.start ?? 0))
  return { line, rule: rule.id, message: help ? `${message}; ${help}` : message }
}

/** A voted policy replaces the default in full, which is easy to overlook. */
function omissions(rules: readonly PolicyRule[]): string[] {
  if (rules.every(({ effect }) => effect === 'forbid')) {
    return ['there is no permit rule, so every request that the policy decides is denied']
  }
  if (rules.some(({ tokens }) => tokens.some(({ text }) => text === 'Licence'))) return []
  return ['no rule tests the licence, so a requester whose licence has lapsed is not refused']
}

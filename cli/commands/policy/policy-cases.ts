/** Runs the cases of a YAML or JSON file against a policy, with the code that decides in a block. */
import Type from 'typebox'
import type { TSchema } from 'typebox'
import { Compile } from 'typebox/compile'
import { compile } from '../../../contracts/policy/compiled.ts'
import type { PolicyFacts } from '../../../contracts/policy/compiled.ts'
import { parseYaml } from '../../../host/yaml.ts'
import { CLOSED } from '../../../primitives/closed-object.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { ConsortiumPolicy } from '../../../primitives/policy/policy.ts'
import { NONE, vocabulary } from '../../../primitives/policy/policy-schema.ts'

type Decision = 'allow' | 'deny'

interface Case {
  readonly name: string
  readonly principal?: Readonly<Record<string, string | number | boolean>>
  readonly action?: PolicyFacts['action']
  readonly resource?: Partial<PolicyFacts['resource']>
  readonly context?: Partial<Omit<PolicyFacts['context'], 'time'>> & { readonly time?: string }
  readonly expect: Decision
  readonly rules?: readonly string[]
}

export interface CaseResult {
  readonly name: string
  readonly passed: boolean
  readonly expected: Decision
  /** Null if the case does not say which rules must decide. */
  readonly expectedRules: readonly string[] | null
  readonly decision: Decision
  readonly rules: readonly string[]
}

const CASES_MAX = 2000
const MEMBERS = ['institution', 'organisation']
/** A date, or a time with its offset: a time without one would depend on the machine. */
const TIME = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d))?$/

const wordAttributes = ({ attributes }: ConsortiumPolicy): string[] => [
  'role',
  'specialty',
  'licence',
  ...attributes.map(({ name }) => name),
]

function casesSchema(policy: ConsortiumPolicy): TSchema {
  const words = vocabulary(policy.attributes)
  // YAML reads an unquoted 3 or true as a number or a boolean.
  const unquoted = (value: string): unknown[] =>
    /^(?:true|false|0|[1-9]\d{0,8})$/.test(value) ? [value, JSON.parse(value)] : [value]
  const word = (name: string): TSchema => Type.Unsafe({ enum: words.get(name)!.flatMap(unquoted) })
  const member = Type.Integer({ minimum: 1, maximum: 0xffff_ffff })
  const section = (fields: Record<string, TSchema>): TSchema =>
    Type.Optional(Type.Partial(Type.Object(fields), CLOSED))
  const one = Type.Object(
    {
      name: Type.String({ minLength: 1, maxLength: 200 }),
      principal: section(
        Object.fromEntries([
          ...wordAttributes(policy).map((name) => [name, word(name)]),
          ...MEMBERS.map((name) => [name, member]),
        ]),
      ),
      action: Type.Optional(word('action')),
      resource: section({ class: word('class'), level: word('level'), custodian: member }),
      context: section({
        purpose: word('purpose'),
        emergency: Type.Boolean(),
        time: Type.String(),
        field: word('field'),
      }),
      expect: Type.Enum(['allow', 'deny']),
      rules: Type.Optional(Type.Array(Type.String({ pattern: '^[\\w.:+-]{1,64}$' }))),
    },
    CLOSED,
  )
  return Type.Object({ cases: Type.Array(one, { minItems: 1, maxItems: CASES_MAX }) }, CLOSED)
}

function invalid(details: Readonly<Record<string, unknown>>, cause?: unknown): SteleError {
  return new SteleError({
    code: 'POLICY_CASES_INVALID',
    message: 'the file of cases is not valid',
    details,
    cause,
  })
}

function readCases(policy: ConsortiumPolicy, text: string, path: string): readonly Case[] {
  const schema = casesSchema(policy)
  try {
    return (parseYaml(schema, Compile(schema), text, path) as { cases: Case[] }).cases
  } catch (cause) {
    throw cause instanceof SteleError ? invalid(cause.details, cause) : cause
  }
}

function timeOf(text: string): bigint | undefined {
  const ms = Date.parse(text)
  const day = text.slice(0, 10)
  // Date.parse takes 30 February for a day in March.
  const isValid = TIME.test(text) && ms >= 0 && new Date(day).toISOString().startsWith(day)
  return isValid ? BigInt(ms) : undefined
}

/** Throws `POLICY_CASES_INVALID`. `policy` has passed `checkPolicy`. */
export function runCases(policy: ConsortiumPolicy, text: string, path: string): CaseResult[] {
  const compiled = compile(policy)
  return readCases(policy, text, path).map((each, i) => {
    const { name, principal = {}, action = 'read', context = {}, expect: expected } = each
    const refuse = (key: string, rule: string): SteleError =>
      invalid({ path, key: `cases.${i}.context.${key}`, rule })
    if (context.time === undefined && compiled.uses('time')) {
      throw refuse('time', 'is required, because the policy uses the time')
    }
    const time = context.time === undefined ? 0n : timeOf(context.time)
    if (time === undefined) throw refuse('time', 'must be like 2030-05-01 or 2030-05-01T08:30:00Z')
    if ((action === 'search') !== (context.field !== undefined)) {
      throw refuse('field', 'is required for the action search, and only for it')
    }
    const given = new Map(Object.entries(principal))
    const institution = Number(given.get('institution') ?? 1)
    const { allowed, rules } = compiled.decide({
      principal: {
        ...Object.fromEntries(
          wordAttributes(policy).map((key) => [key, String(given.get(key) ?? NONE)]),
        ),
        institution,
        organisation: Number(given.get('organisation') ?? institution),
      },
      action,
      resource: { class: 'clinical', level: 'N', custodian: 1, ...each.resource },
      context: { purpose: 'TREAT', emergency: false, field: undefined, ...context, time },
    })
    const decision = allowed ? 'allow' : 'deny'
    const expectedRules = each.rules?.toSorted() ?? null
    const passed = decision === expected && (expectedRules ?? rules).join() === rules.join()
    return { name, passed, expected, expectedRules, decision, rules }
  })
}

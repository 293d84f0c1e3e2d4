/** The shapes and limits of a protocol, of reported outcomes, and of Stele's own trial file. */
import { Type, type Static, type TSchema } from 'typebox'
import { TRIAL_LIMITS } from '../../../primitives/calls/trials.ts'
import { CLOSED } from '../../../primitives/closed-object.ts'
import { FIELD_TYPES, OUTCOME_RANKS, TRIAL_FORM_NAME } from '../../../primitives/trial-protocol.ts'

/** Of a protocol or of results, as JSON. */
export const DOCUMENT_BYTES_MAX: number = 900 * 1024
export const NAME_PATTERN = '^[\\p{L}\\p{N}][^@\\p{C}]{0,63}$'

const OUTCOMES_MAX = 2_000

const words = (maxLength: number) => Type.String({ maxLength, pattern: '\\S' })
const line = words(2_000)
const passage = words(50_000)
const lines = Type.Array(line, { maxItems: 1_000 })
const date = Type.String({ pattern: '^\\d{4}(-\\d\\d){0,2}$' })

const described = {
  measure: line,
  timeFrame: Type.Optional(line),
  description: Type.Optional(passage),
}

export const outcomesSchema = Type.Array(
  Type.Object({ rank: Type.Enum([...OUTCOME_RANKS]), ...described }, CLOSED),
  { maxItems: OUTCOMES_MAX },
)

export const FIELDS_MAX = 500
/** The name of a form or of a field. */
export const formSchema = Type.String({ pattern: TRIAL_FORM_NAME.source })

/** `bound` is the schema of a field's `min` and `max`. */
function formsWith<Bound extends TSchema>(bound: Bound) {
  const field = Type.Object(
    {
      name: formSchema,
      label: line,
      type: Type.Enum([...FIELD_TYPES]),
      unit: Type.Optional(words(64)),
      min: Type.Optional(bound),
      max: Type.Optional(bound),
      choices: Type.Optional(Type.Array(line, { minItems: 1, maxItems: 100, uniqueItems: true })),
      optional: Type.Optional(Type.Boolean()),
    },
    CLOSED,
  )
  const fields = Type.Array(field, { minItems: 1, maxItems: FIELDS_MAX })
  return Type.Array(Type.Object({ name: formSchema, title: Type.Optional(line), fields }, CLOSED), {
    maxItems: 500,
  })
}
const decimalText = Type.String({ pattern: '^-?\\d+(\\.\\d+)?(e[-+]\\d+)?$', maxLength: 32 })

export const protocolSchema = Type.Object(
  {
    nct: Type.Optional(Type.String({ pattern: '^NCT\\d{8}$' })),
    name: Type.Optional(Type.String({ pattern: NAME_PATTERN })),
    title: line,
    summary: Type.Optional(passage),
    eligibility: Type.Optional(passage),
    conditions: lines,
    interventions: lines,
    start: Type.Optional(date),
    completion: Type.Optional(date),
    outcomes: outcomesSchema,
    forms: Type.Optional(formsWith(Type.Union([Type.Integer(), decimalText]))),
  },
  CLOSED,
)

export const windowSchema = Type.Integer({ minimum: 1, maximum: TRIAL_LIMITS.windowDaysMax })

/** YAML reads `2026` as a number. */
const scalar = Type.Optional(Type.Union([Type.String(), Type.Integer()]))
const listed = Type.Optional(Type.Array(Type.Object(described, CLOSED)))

/** A protocol or, with only `outcomes`, results. */
export const trialFileSchema = Type.Object(
  {
    nct: scalar,
    name: scalar,
    title: Type.Optional(line),
    summary: Type.Optional(passage),
    eligibility: Type.Optional(passage),
    conditions: Type.Optional(lines),
    interventions: Type.Optional(lines),
    start: scalar,
    completion: scalar,
    sites: Type.Optional(Type.Array(Type.Union([line, Type.Integer()]))),
    windowDays: Type.Optional(windowSchema),
    outcomes: Type.Object({ primary: listed, secondary: listed, other: listed }, CLOSED),
    forms: Type.Optional(formsWith(Type.Number())),
  },
  CLOSED,
)
export type TrialFile = Static<typeof trialFileSchema>

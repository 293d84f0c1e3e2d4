/** The steps that the researcher's institution asks of the others. Each is safe to repeat. */
import { Type, type Static } from 'typebox'
import type { OfferedStudy } from '../client/study-types.ts'
import type { ModelFit } from '../client/model-types.ts'
import { SENSITIVITY_ANALYSES_MAX } from '../datasets/models/analyses.ts'
import type { SiteCount } from '../datasets/count.ts'
import type { SiteMatches } from '../datasets/findings.ts'
import { CLOSED, hex32 } from '../../../gateway/core/schemas.ts'

export const STEP_METHOD = 'study_step'
export const STEP_BYTES_MAX = 128 * 1024 * 1024
/** A step that takes longer goes on, and the caller asks again. */
export const STEP_WAIT_MS = 15_000

const id = hex32
const files = Type.Array(Type.String())
const week = Type.Integer({ minimum: 1, maximum: 1_000_000 })
const message = Type.Object({ body: Type.String(), signed: Type.String() }, CLOSED)
const messages = Type.Array(message, { maxItems: 64 })
const turn = Type.Integer({ minimum: 0, maximum: 100 })
/** Counts the sensitivity analyses from 1. It is absent for the main model. */
const sensitivity = Type.Optional(Type.Integer({ minimum: 1, maximum: SENSITIVITY_ANALYSES_MAX }))
const comparing = { release: id, document: Type.String(), earlier: files, parts: files }

export const STEPS = {
  offer: Type.Object(
    { salt: id, owner: Type.Integer(), requester: id, text: Type.String() },
    CLOSED,
  ),
  count: Type.Object({ requester: id, text: Type.String() }, CLOSED),
  select: Type.Object({ study: id, request: id }, CLOSED),
  compute: Type.Object({ study: id, request: id, attempt: id }, CLOSED),
  claim: Type.Object({ study: id, request: id, selections: files }, CLOSED),
  overlap: Type.Object({ study: id, release: id, document: Type.String() }, CLOSED),
  compare: Type.Object({ study: id, ...comparing }, CLOSED),
  attest: Type.Object(comparing, CLOSED),
  fit: Type.Object({ study: id, request: id, sensitivity, attempt: id, turn, messages }, CLOSED),
  contribute: Type.Object({ study: id, week }, CLOSED),
  answer: Type.Object({ study: id, week, request: id }, CLOSED),
}

export type Step = keyof typeof STEPS
export type ParamsOf<S extends Step> = Static<(typeof STEPS)[S]>

export type ModelEnd =
  | { readonly kind: 'fitted'; readonly fit: ModelFit }
  | { readonly kind: 'refused'; readonly code: string; readonly message: string }

/** Files are in base64. */
export interface Results {
  readonly offer: { readonly decision: OfferedStudy['decision'] }
  readonly count: SiteCount
  readonly select: {
    /** Empty for a model, whose accounts stay at the site. */
    readonly selection: string
    readonly isComputed: boolean
    /** Older gateways send none. */
    readonly findings?: SiteMatches
  }
  /** False if another site fell silent. All must then start again. */
  readonly compute: { readonly isComputed: boolean }
  readonly claim: { readonly release: string; readonly document: string }
  readonly overlap: { readonly earlier: readonly string[]; readonly parts: readonly string[] }
  /** True if another table was accepted meanwhile, and must be compared too. */
  readonly compare: { readonly isOutdated: boolean }
  readonly attest: { readonly isOutdated: boolean }
  /** `lost` if the site has no such session. All must then start again. */
  readonly fit:
    | ModelEnd
    | { readonly kind: 'message'; readonly message: Static<typeof message> }
    | { readonly kind: 'lost' }
  readonly contribute: object
  readonly answer: object
}

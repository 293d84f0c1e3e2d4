/** What the gateway keeps about studies. Everything is encrypted on disk. */
import type { Role } from '../../../primitives/calls/attributes.ts'
import type { FittedModel, ModelRefusal } from '../client/model-types.ts'
import type {
  OfferedStudy,
  Study,
  StudySeries,
  StudyStatus,
  StudyTable,
} from '../client/study-types.ts'
import type { Offer } from '../datasets/definition.ts'
import type { Findings, SiteMatches } from '../datasets/findings.ts'
import type { SiteFlow } from '../datasets/models/flow.ts'
import type { VariableRole } from '../datasets/models/guard/released.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { NO_PATIENTS, withoutErased, type Lifetime } from '../../../gateway/core/lifetime.ts'
import type { Store } from '../../../gateway/core/store.ts'
import type { ModelEnd } from './steps.ts'

export const FILE_BYTES_MAX = 256 * 1024 * 1024

/** A study that one of this institution's researchers requested. */
export interface Requested {
  readonly id: string
  readonly offer: Offer
  readonly role: Role
  readonly requestedMs: number
  /** The present or last attempt. A table's has a request on the ledger. */
  readonly run?: { readonly startedMs: number; readonly request?: string }
  readonly end?: Pick<StudyStatus, 'state' | 'message' | 'code'>
  readonly tables: readonly StudyTable[]
  readonly weeks: StudySeries['weeks']
  readonly models?: readonly FittedModel[]
}

/** A study that asks for this institution's patients. */
export interface Offered extends Omit<OfferedStudy, 'study'> {
  readonly offer: Offer
  /** The claimed tables that have this institution's patients. */
  readonly releases: readonly string[]
}

export interface OwnedText {
  readonly offer: Pick<Offer, 'owner' | 'text'>
}

/** A model for which sums over these accounts have left the site. */
export interface ModelUse {
  /** Its `analysisId`. */
  readonly request: string
  /** The name of a sensitivity analysis. */
  readonly analysis?: string | undefined
  readonly k: number
  readonly sites?: readonly number[]
  /** Zero if the model was refused before any score left. */
  readonly variableCount: number
  readonly accounts: readonly string[]
  /** The hash of its patients before any were withheld. */
  readonly eligibleHash?: string | undefined
}

/** What a site has planned for one analysis of a request. */
export interface SelectedAnalysis {
  readonly accounts: readonly string[]
  readonly eligibleHash: string
  readonly flow: SiteFlow
  readonly refusal: ModelRefusal | undefined
}

/** Bytes are in base64. */
interface Files {
  /** By request: what stays of a selection, which has no patient's clinical values. */
  readonly selection: {
    readonly file: string
    readonly original: string
    readonly joint?: string
    readonly flags?: readonly string[]
  }
  /** By study. */
  readonly matches: SiteMatches
  /** By release, at the researcher's institution. */
  readonly findings: Findings
  /** By question: the noisy cells of a cohort count. */
  readonly counts: readonly number[]
  /** By release. */
  readonly document: string
  /** By release: the class of each of this institution's patients, for later comparisons. */
  readonly placed: Readonly<Record<string, number>>
  /** By release: this institution's parts of its comparisons. */
  readonly parts: readonly { readonly position: number; readonly part: string }[]
  /** By study, oldest first. */
  readonly models: readonly ModelUse[]
  /** By study and `analysisId`: how a model ended, for a coordinator that asks again. */
  readonly fits: ModelEnd
  /** By `optOutKey`: the accounts that opted out. */
  readonly optOuts: readonly string[]
  /** By study: a series' last answered week, and when each account was counted in it or in a model. */
  readonly cases: {
    readonly week: number
    readonly times: Readonly<Record<string, readonly number[]>>
  }
}

const LIFETIMES: { readonly [Kind in keyof Files]: Lifetime<Files[Kind]> } = {
  selection: { patientsOf: 'kept' },
  matches: NO_PATIENTS,
  findings: NO_PATIENTS,
  counts: NO_PATIENTS,
  document: { patientsOf: 'kept' },
  placed: { patientsOf: 'kept' },
  parts: NO_PATIENTS,
  models: { patientsOf: 'kept' },
  fits: NO_PATIENTS,
  optOuts: {
    patientsOf: (accounts) => accounts,
    without: (accounts, ended) => accounts.filter((account) => !ended.hasPatient(account)),
  },
  cases: {
    patientsOf: ({ times }) => Object.keys(times),
    without: (cases, ended) => ({ ...cases, times: withoutErased(cases.times, ended) }),
  },
}

/** Rows with their accounts. They are deleted once they are used, or at `untilMs`. */
export interface Rows {
  readonly file: string
  readonly untilMs: number
  /** The ledger commits to all rows together, so an erasure in one of these charts deletes all. */
  readonly patients?: readonly string[]
  /** When the charts were read. An earlier erasure does not concern the rows. */
  readonly readMs?: number
  /** For a model, and then each of its sensitivity analyses. */
  readonly analyses?: readonly SelectedAnalysis[] | undefined
  /** Release 0.4 stored this instead: how many more patients are in the cohort, but lack a value. */
  readonly incomplete?: number
}

/** A model's variables for each account, with which the columns of later models are compared. */
interface ModelValues {
  readonly rows: Readonly<Record<string, readonly number[]>>
  readonly roles?: readonly VariableRole[]
  /** For a Cox model: the accounts that are in no risk set. This is a clinical fact, like the rows. */
  readonly idle?: readonly string[] | undefined
  readonly readMs: number
  readonly untilMs: number
}

export const requestedStudies = (context: GatewayContext): Promise<Store<Requested>> =>
  context.store('studies-requested', { ...NO_PATIENTS, bytesMax: FILE_BYTES_MAX })

export const offeredStudies = (context: GatewayContext): Promise<Store<Offered>> =>
  context.store('studies-offered', { ...NO_PATIENTS, bytesMax: FILE_BYTES_MAX })

export const studyFiles = <Kind extends keyof Files>(
  context: GatewayContext,
  kind: Kind,
): Promise<Store<Files[Kind]>> =>
  context.store(`studies-${kind.toLowerCase()}`, { bytesMax: FILE_BYTES_MAX, ...LIFETIMES[kind] })

export const studyRows = (context: GatewayContext): Promise<Store<Rows>> =>
  context.store('studies-rows', {
    bytesMax: FILE_BYTES_MAX,
    patientsOf: ({ patients = [] }) => patients,
    expiresAt: ({ untilMs }) => untilMs,
    without(rows, ended) {
      const { patients = [], readMs = 0, untilMs } = rows
      const isErased = patients.some((patient) => ended.erasedAtMs(patient) > readMs)
      return isErased || ended.hasTime(untilMs) ? undefined : rows
    },
  })

/** By `analysisId`. Any erasure in a patient's chart deletes her values. */
export const modelValues = (context: GatewayContext): Promise<Store<ModelValues>> =>
  context.store('studies-values', {
    bytesMax: FILE_BYTES_MAX,
    patientsOf: ({ rows }) => Object.keys(rows),
    expiresAt: ({ untilMs }) => untilMs,
    without(values, ended) {
      const { rows, readMs, untilMs } = values
      const left = Object.entries(rows).filter(([patient]) => ended.erasedAtMs(patient) <= readMs)
      if (left.length === 0 || ended.hasTime(untilMs)) return undefined
      const idle = values.idle?.filter((patient) => ended.erasedAtMs(patient) <= readMs)
      return { ...values, rows: Object.fromEntries(left), ...(idle && { idle }) }
    },
  })

/** By request: the rewards that this institution has locked, until they are settled. */
export const lockedRewards = (context: GatewayContext): Promise<Store<{ untilMs: number }>> =>
  context.store('studies-rewards', NO_PATIENTS)

export async function valuesIn<T>(store: Promise<Store<T>>): Promise<T[]> {
  const values: T[] = []
  for await (const [, value] of (await store).entries()) values.push(value)
  return values
}

/** The text was checked before it was stored. */
export const studyOf = ({ offer }: OwnedText): Study => JSON.parse(offer.text) as Study

/** An opt-out also holds for later versions of a study, which have other ids. */
export const optOutKey = (offered: OwnedText): string =>
  `${offered.offer.owner} ${studyOf(offered).name}`

export const toBase64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')
export const fromBase64 = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64'))

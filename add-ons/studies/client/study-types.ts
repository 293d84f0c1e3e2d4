/** What the gateway says about studies. */
import type { EarlierResult, FittedModel, ReleaseCheck, StudyModel } from './model-types.ts'

export type StudyEvent =
  | 'diagnosis'
  | 'medicine'
  | 'result'
  | 'procedure'
  | 'vaccination'
  | 'visit'
  | 'death'
  | 'allergy'

/** Days from the index event, both included. Day 0 is its own day, and -1 the day before. */
export interface StudyWindow {
  readonly from?: number
  readonly to?: number
  /** `end` counts from the index event's last day, such as a discharge. Default: `start`. */
  readonly anchor?: 'start' | 'end'
}

/** Selects a patient's events. docs/reference/research/criteria.md has the rules. */
export interface StudyEvents {
  /** Without it, the codes are looked for in every kind. */
  readonly event?: StudyEvent
  /** `system|code`; any one is enough. Empty if a code set has them, or if none is needed. */
  readonly codes: readonly string[]
  /** The name of one of the study's `codeSets`, whose members count like `codes`. */
  readonly codeSet?: string
  readonly since?: string
  readonly until?: string
  readonly window?: StudyWindow
  /** The event begins in the period, is under way at some time in it, or holds today. */
  readonly when?: 'starts' | 'overlaps' | 'current'
  /** Only in a `presence` or `days` column, in place of the kind of event and its codes. */
  readonly entries?: StudyEntries
}

/** Bounds on a result's number. `min` and `max` are included, and `above` and `below` are not. */
export interface StudyValue {
  readonly min?: number
  readonly max?: number
  readonly above?: number
  readonly below?: number
  /** The result is converted to this unit first. */
  readonly unit?: string
  /** In place of `unit`: only results in these units count, each with its number as written. */
  readonly writtenIn?: readonly string[]
}

/** A window in which an event's first day must lie, or with `of: end` its last day. */
export interface StudyTiming extends StudyWindow {
  readonly of?: 'start' | 'end'
}

/**
 * One of three things: a number of events, a group with one of `any`, `all` and `none`, or a fact
 * about the patient with one of `age`, `sex`, `observed` and `day`. Its reference event is the
 * index event, or inside `where` the event that is being tested.
 */
export interface StudyCriterion extends StudyEvents {
  /** Default: 1, or 0 if `atMost` is given. Beside `any`, they count the members that are met. */
  readonly atLeast?: number
  readonly atMost?: number
  /** What `atLeast` and `atMost` count. Default: `days`. */
  readonly count?: 'days' | 'records'
  /** Only the patient's earliest event with these codes can count. */
  readonly firstEver?: true
  readonly value?: StudyValue
  /** `system|code`. The result's coded value must be one of these. */
  readonly answers?: readonly string[]
  /** Further windows around the reference event. All must hold. */
  readonly timing?: readonly StudyTiming[]
  /** The event belongs to the same visit as the reference event. */
  readonly sameVisit?: true
  /** An event counts only if all of these are met, with that event as their reference. */
  readonly where?: readonly StudyCriterion[]
  readonly any?: readonly StudyCriterion[]
  readonly all?: readonly StudyCriterion[]
  readonly none?: readonly StudyCriterion[]
  /** The age at the reference event. `by: year` subtracts the year of birth from the event's. */
  readonly age?: { readonly min?: number; readonly max?: number; readonly by?: 'year' }
  readonly sex?: 'female' | 'male'
  /** The first visit and the last record lie at least this many days from the reference event. */
  readonly observed?: { readonly before?: number; readonly after?: number }
  /** The reference event begins within these days. */
  readonly day?: { readonly since?: string; readonly until?: string }
}

/** Selects events, or lists several such selections under `any`. Either form may have `where`. */
export interface StudyIndex extends StudyCriterion {
  /**
   * `first`, the default, and `last` choose an event and then test the cohort's ages, `has` and
   * `lacks` at it. The other two choose among the events at which these hold.
   */
  readonly pick?: 'first' | 'last' | 'first-qualifying' | 'last-qualifying'
}

/** An entry ends `days` after the start or the end of its event. */
export interface StudyExit {
  readonly anchor?: 'start' | 'end'
  readonly days?: number
  /** An entry at most this many days after an earlier one's exit continues that episode. */
  readonly gap?: number
}

/** A cohort definition of a column's own. The column asks about a patient's entries into it. */
export interface StudyEntries {
  /** Selects events as an index does. Each is the reference event of `has` and `lacks`. */
  readonly events: StudyCriterion
  /** As for an index. The default, `every`, takes all events at which `has` and `lacks` hold. */
  readonly pick?: NonNullable<StudyIndex['pick']> | 'every'
  readonly has?: readonly StudyCriterion[]
  readonly lacks?: readonly StudyCriterion[]
  /** Without it, an entry never ends. */
  readonly exit?: StudyExit
}

export interface StudyCodeSet {
  readonly name: string
  readonly codes: readonly string[]
  /** Codes below a listed ICD, ATC or NDC code that do not match. The nearest code decides. */
  readonly except?: readonly string[]
}

export interface StudyCohort {
  /** With an index event, ages are those on its day. */
  readonly ageMin?: number
  readonly ageMax?: number
  /** The day for `ageMin`, `ageMax` and the age column, in place of the index event or today. */
  readonly ageOn?: string
  readonly sex?: 'female' | 'male'
  /** The event from which windows count. A patient without one is left out. Default: `first`. */
  readonly index?: StudyIndex
  /** Every criterion must be met. */
  readonly has: readonly StudyCriterion[]
  /** No criterion may be met. */
  readonly lacks: readonly StudyCriterion[]
}

export type StudyColumn = { readonly name: string } & (
  | { readonly kind: 'age' | 'sex' }
  /** Cities, districts, states, countries, or beginnings of postal codes. */
  | { readonly kind: 'region'; readonly values: readonly string[] }
  | ({ readonly kind: 'presence' } & StudyCriterion)
  /** Whether the patient's genome has it. Such as `GRCh38:17:43071077:T:C`. */
  | { readonly kind: 'variant'; readonly variant: string }
  | {
      readonly kind: 'category'
      readonly categories: readonly ({ readonly name: string } & StudyCriterion)[]
    }
  /** The last or first result, converted to `unit`, rounded to `step` and clamped. */
  | ({
      readonly kind: 'measurement'
      readonly pick?: 'first' | 'last'
      readonly unit: string
      readonly min: number
      readonly max: number
      readonly step: number
    } & StudyEvents)
  /**
   * Days from the index event to the first such event, in steps. Follow-up ends at `window.to`.
   * A cell is `90` for an event, `90+` for a patient censored then, and empty if it is unknown.
   */
  | ({
      readonly kind: 'days'
      readonly window: StudyWindow & { readonly to: number }
      readonly step: number
      /** Death and the end of follow-up always censor. Default: so does the last contact. */
      readonly censor?: 'last-contact' | 'end-of-follow-up'
    } & StudyEvents)
)

/** A study file with its defaults filled in. */
export interface Study {
  readonly name: string
  readonly title: string
  /** Patients read it. */
  readonly description: string
  readonly purpose: 'HRESCH' | 'PUBHLTH'
  /** Member numbers, ascending. */
  readonly sites: readonly number[]
  /**
   * The gateway sets it if a code is an ATC class, is padded, or has a rarer system spelling, and
   * if diagnoses are counted. Only with it do the visits of a diagnosis count as its days.
   */
  readonly codeRules?: 2
  readonly codeSets?: readonly StudyCodeSet[]
  readonly cohort: StudyCohort
  readonly columns: readonly StudyColumn[]
  readonly privacy: {
    readonly k: number
    readonly l?: number
    readonly confidentiality: 'N' | 'R' | 'V'
    readonly siteFloor: number
    /** How often its tables may single out a small group when compared with an earlier table. */
    readonly overlaps: number
  }
  /** Makes it a weekly count. `epsilon` is for each week, `budget` for all. */
  readonly series?: { readonly start: string; readonly epsilon: number; readonly budget: number }
  /** Makes it a regression, which releases no table. It excludes `series`, `reward` and `l`. */
  readonly model?: StudyModel
  /** How long a site may stay silent or undecided. */
  readonly waitDays: number
  /** For each table. Its patients share the coins equally, up to the voted cap for each. */
  readonly reward?: { readonly coins: number }
}

/** The names of a study's hospitals, by member number. Release 0.5.0 and earlier send none. */
export type SiteNames = Readonly<Record<number, string>>

export interface StudyWait {
  readonly member: number
  readonly name: string
  readonly reason: 'approval' | 'work' | 'unreachable'
}

export interface StudyTable {
  /** Counts from 1. */
  readonly number: number
  readonly release: string
  readonly timeMs: number
  readonly rows: number
  readonly classes: number
  readonly smallestClass: number
  /** Measurements that no row has, often because of a wrong code or unit. */
  readonly emptyColumns: readonly string[]
}

export interface StudySeries {
  /** For each line, one value of each column. */
  readonly lines: readonly (readonly string[])[]
  /** A count for each line. It is null where the noisy count is below k. */
  readonly weeks: readonly { readonly start: string; readonly counts: readonly (number | null)[] }[]
  /** The noise is within plus or minus this, at least 95 % of the time. */
  readonly margin: number
  readonly epsilonSpent: number
}

export interface StudyStatus {
  /** The id of its data set on the ledger. */
  readonly id: string
  readonly study: Study
  readonly siteNames?: SiteNames
  readonly requestedMs: number
  /** `stopped`: cancelled, or a series whose budget is spent. */
  readonly state: 'running' | 'done' | 'failed' | 'stopped'
  /** One sentence on what is happening, or on why it ended. */
  readonly message: string
  /** The error code of a study that failed or stopped. */
  readonly code?: string
  readonly waitingFor: readonly StudyWait[]
  readonly tables: readonly StudyTable[]
  readonly series?: StudySeries
  /** The fits of a study with a `model`, oldest first. */
  readonly models?: readonly FittedModel[]
}

export interface OfferedStudy {
  readonly id: string
  readonly study: Study
  readonly siteNames?: SiteNames
  readonly receivedMs: number
  /** The researcher's name from the staff directory, and the name of their institution. */
  readonly researcher: string
  readonly institution: string
  readonly decision: 'waiting' | 'approved' | 'declined'
}

/** About one institution's patients, before anything is released. Risks are from 0 to 1. */
export interface StudyRisk {
  /** Patients who consent to this use by the institution, and have not opted out. */
  readonly consenting: number
  /** Those of them in the cohort. For a series, in the last seven days. */
  readonly cohort: number
  /** Patients who are alone with their age band, sex and region. */
  readonly unique: number
  readonly before: { readonly highest: number; readonly average: number }
  /** The bound that the table must meet. A series has noise instead. */
  readonly after?: { readonly highest: number }
  /** For a model, whose risks above are zero: the patients with every value, and their events. */
  readonly model?: {
    readonly complete: number
    readonly events?: number
    readonly parameters: number
  }
  /** For a model or a table: the site's earlier results that share patients, most shared first. */
  readonly earlier?: readonly EarlierResult[]
  /** The site's verdict on the table, or on the main model and then each sensitivity analysis. */
  readonly checks?: readonly ReleaseCheck[]
  /** The average risk if that column were left out, the most telling column first. */
  readonly drivers: readonly { readonly column: string; readonly averageWithout: number }[]
  readonly warnings: readonly string[]
}

export interface PatientStudy {
  readonly id: string
  readonly study: Study
  readonly siteNames?: SiteNames
  readonly researcher: string
  readonly institution: string
  /** When the patient's data went into a released table or a weekly count, oldest first. */
  readonly usedMs: readonly number[]
  readonly optedOut: boolean
}

export interface StudyFile {
  readonly name: string
  readonly bytes: Uint8Array
}

/** What the gateway says about the size of a cohort, before its study is requested. */

export interface CohortCountStep {
  /** Its place in the study file, such as `cohort.has.0`. */
  readonly step: string
  /** The criterion in English. */
  readonly text: string
  /** Patients who meet all earlier criteria, but not this one. */
  readonly removed: number | null
}

/** Every count has noise, and is null where it is below `hiddenBelow`. */
export interface CohortCount {
  /** The day of the count, as `YYYY-MM-DD` in UTC. Repeating it on that day is free. */
  readonly day: string
  readonly steps: readonly CohortCountStep[]
  /** Consenting patients who meet every criterion. A patient of two sites counts twice. */
  readonly cohort: number | null
  /** The noise of each count is within plus or minus this, at least 95 % of the time. */
  readonly margin: number
  readonly hiddenBelow: number
  /** How many more counts each site will answer for the researcher's institution. */
  readonly sites: readonly {
    readonly member: number
    readonly name: string
    readonly epsilon: number
    readonly countsLeft: number
  }[]
  /** In English. */
  readonly warnings: readonly string[]
}

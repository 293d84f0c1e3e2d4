/** The periods that a patient or a clinician chooses from. */
export const PERIOD_DAYS: readonly number[] = [1, 7, 30, 365]
export const DEFAULT_DAYS = 7

/** Today is not counted, so that one day chosen late in the evening is still a whole day. */
export const lastDayAfter = (days: number, nowMs: number): string =>
  new Date(nowMs + days * 86_400_000).toISOString().slice(0, 10)

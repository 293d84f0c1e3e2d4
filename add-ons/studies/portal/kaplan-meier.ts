/** The Kaplan-Meier estimate from the cells of a `days` column: `90` is an event, `90+` is censored. */

export interface SurvivalStep {
  readonly day: number
  /** A patient who is censored on a day is still at risk of that day's events. */
  readonly atRisk: number
  readonly events: number
  readonly censored: number
  /** The share without the event after this day. */
  readonly survival: number
}

/** One step for each day with an event or a censoring. Empty cells are unknown, and left out. */
export function kaplanMeier(cells: readonly string[]): SurvivalStep[] {
  const known = cells.filter((cell) => cell !== '')
  const byDay = new Map<number, { events: number; censored: number }>()
  for (const cell of known) {
    if (!/^\d+\+?$/.test(cell)) throw new RangeError('a cell is no number of days')
    const day = Number.parseInt(cell, 10)
    const counts = byDay.get(day) ?? { events: 0, censored: 0 }
    counts[cell.endsWith('+') ? 'censored' : 'events']++
    byDay.set(day, counts)
  }
  let left = known.length
  let survival = 1
  return [...byDay]
    .toSorted(([a], [b]) => a - b)
    .map(([day, { events, censored }]) => {
      const atRisk = left
      survival *= 1 - events / atRisk
      left -= events + censored
      return { day, atRisk, events, censored, survival }
    })
}

export const atRiskOn = (steps: readonly SurvivalStep[], day: number): number =>
  steps.find((step) => step.day >= day)?.atRisk ?? 0

/** Evenly spaced multiples of `step` from day 0 to `last` or just beyond: at most five. */
export function axisDays(last: number, step: number): number[] {
  const width = Math.max(1, Math.ceil(last / step / 4)) * step
  return Array.from({ length: Math.max(1, Math.ceil(last / width)) + 1 }, (_, at) => at * width)
}

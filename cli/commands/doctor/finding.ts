/** The result of one of the doctor's checks, and the report that lists them. */
import { SteleError } from '../../../primitives/error.ts'
import { nextStep } from '../../support/next-step.ts'
import { bad, dim, explain, good, plain } from '../../support/output.ts'

export type Status = 'ok' | 'warn' | 'fail' | 'skipped'

export interface Finding {
  readonly check: string
  readonly status: Status
  readonly text: string
  /** What to do; null only with `ok`. */
  readonly next: string | null
  /** The figures of the check `growth`. */
  readonly growth?: GrowthFigures
}

/** A figure is null while it is not known. `daysLeft` is also null if `boundBytesPerDay` is 0. */
export interface GrowthFigures {
  readonly service: string
  readonly store: string
  readonly bytes: number | null
  readonly bytesPerDay: number | null
  /** What the store reaches first: `disk`, or the name of a setting. */
  readonly bound: string
  readonly roomBytes: number
  readonly boundBytesPerDay: number | null
  readonly daysLeft: number | null
}

/** Makes the findings of one check. */
export function findingsOf(check: string) {
  const as =
    (status: Status) =>
    (text: string, next: string): Finding => ({ check, status, text, next })
  return {
    ok: (text: string): Finding => ({ check, status: 'ok', text, next: null }),
    warn: as('warn'),
    fail: as('fail'),
    skipped: as('skipped'),
    /** A bug is thrown on. */
    failedWith(error: unknown): Finding {
      if (!(error instanceof SteleError)) throw error
      return as('fail')(explain(error), nextStep(error.code) ?? 'See docs/errors.md.')
    },
  }
}

const PAINT = { ok: good, warn: bad, fail: bad, skipped: dim }

/** Part of the text comes from other members' nodes. */
export function formatFindings(findings: readonly Finding[]): string {
  const lines = findings.flatMap(({ check, status, text, next }) => [
    `${PAINT[status](status.padEnd(8))}${check.padEnd(13)}${plain(text)}`,
    ...(next === null ? [] : [`${' '.repeat(21)}→ ${plain(next)}`]),
  ])
  const count = (status: Status): number => findings.filter((each) => each.status === status).length
  const summary = `failed: ${count('fail')}, warnings: ${count('warn')}, skipped: ${count('skipped')}`
  return [...lines, '', summary].join('\n')
}

/** How far a leaving member's gateway has passed its patients' data on to the successor's (ADR 0201). */
import { fixedBytes, oneOf, struct, u32, type Infer } from '../../primitives/codec.ts'

const HANDOVER_STATES = [
  'waiting',
  'passing',
  'unreachable',
  'outdated',
  'refused',
  'failed',
  'done',
] as const

export const handoverReport = struct({
  proposal: fixedBytes(32),
  state: oneOf(...HANDOVER_STATES),
  percent: u32,
})
export type HandoverReport = Infer<typeof handoverReport>
export type HandoverProgress = Pick<HandoverReport, 'state' | 'percent'>

export const HANDED_OVER = "its patients' recovery codes, e-mail addresses and appointments"

const CAUSES: Record<Exclude<HandoverProgress['state'], 'passing' | 'done'>, string> = {
  waiting: 'it does that last, once all else is ready',
  unreachable:
    "the successor's portal does not answer, or has no known address; start its gateway, and see `stele doctor`",
  outdated: "the successor's gateway runs an earlier release; upgrade it",
  refused: "the successor's gateway refuses them, or cannot prove whose it is; see both logs",
  failed: 'its log names the fault',
}

export function isHandoverProgress(value: unknown): value is HandoverProgress {
  const { state, percent } = (value ?? {}) as Partial<HandoverProgress>
  return HANDOVER_STATES.some((each) => each === state) && Number.isSafeInteger(percent)
}

/** Says what the departure waits for, or returns undefined once the handover is done. */
export function describeHandover({ state, percent }: HandoverProgress): string | undefined {
  if (state === 'done') return undefined
  if (state === 'passing') return `the gateway has passed on ${percent}% of ${HANDED_OVER}`
  return `the gateway has not passed on ${HANDED_OVER}: ${CAUSES[state]}`
}

/**
 * How the steps of a write report a refusal.
 *
 * A `Refusal` is an error with the HTTP status and message for the caller. A function that checks
 * one write throws it. A step that checks all writes of a request collects those in a
 * `RefusalsByWrite`, and returns a `RefusedStep` in place of its result.
 */
import { forEachBounded } from '../../../../primitives/bounded.ts'
import { Refusal } from '../../../core/refusal.ts'
import { translateWriteError } from './refusals.ts'
import type { Write } from './write.ts'

export type RefusalsByWrite = ReadonlyMap<Write, Refusal>

/** The outcome of a step that has refused at least one write. */
export class RefusedStep {
  readonly refusals: RefusalsByWrite

  constructor(refusals: RefusalsByWrite) {
    this.refusals = refusals
  }

  static ifAny(refusals: RefusalsByWrite): RefusedStep | undefined {
    return refusals.size > 0 ? new RefusedStep(refusals) : undefined
  }
}

/** Runs a check, and returns its refusal if the caller is at fault. Any other error is thrown. */
export async function catchRefusal<T>(check: () => T | Promise<T>): Promise<T | Refusal> {
  try {
    return await check()
  } catch (error) {
    const refusal = translateWriteError(error)
    if (refusal === undefined) throw error
    return refusal
  }
}

/** The result of each write that passed a check, and the refusal of each other write. */
export interface CheckResults<T> {
  readonly passed: ReadonlyMap<Write, T>
  readonly refusals: RefusalsByWrite
}

/** Runs a check on each write, `atOnce` at a time. A refusal does not stop the other checks. */
export async function checkEach<T>(
  writes: readonly Write[],
  check: (write: Write) => T | Promise<T>,
  atOnce = 1,
): Promise<CheckResults<T>> {
  const passed = new Map<Write, T>()
  const refusals = new Map<Write, Refusal>()
  await forEachBounded(writes, atOnce, async (write) => {
    const result = await catchRefusal(() => check(write))
    if (result instanceof Refusal) refusals.set(write, result)
    else passed.set(write, result)
  })
  return { passed, refusals }
}

export const refuseAll = (writes: readonly Write[], refusal: Refusal): RefusalsByWrite =>
  new Map(writes.map((write) => [write, refusal]))

/** Joins several sets of refusals. A write that is in more than one keeps its first refusal. */
export function mergeRefusals(sets: readonly RefusalsByWrite[]): RefusalsByWrite {
  const merged = new Map<Write, Refusal>()
  for (const refusals of sets) {
    for (const [write, refusal] of refusals) if (!merged.has(write)) merged.set(write, refusal)
  }
  return merged
}

/** How long a pass over the ciphertext rests after a piece of work. */

/** A daily pass works for a fifth of the time. */
const REST_FACTOR = 4
/** This much of a fetch is taken for round trips, which cost the node nothing. */
const ROUND_TRIPS_MS = 1_000
/** On a busy node, most of a slice's time was others' work, so the rest must not grow with it. */
const WALK_REST_MS_MAX = 100

interface Work {
  /** A change of voters waits for a renewal, or has left copies missing until it ends. */
  readonly isRenewal: boolean
  /** Otherwise it was a slice of the walk. */
  readonly isFetch: boolean
}

export function restAfter(workedMs: number, { isRenewal, isFetch }: Work): number {
  if (!isRenewal) return REST_FACTOR * workedMs
  if (isFetch) return REST_FACTOR * Math.max(0, workedMs - ROUND_TRIPS_MS)
  return Math.min(WALK_REST_MS_MAX, REST_FACTOR * workedMs)
}

/** Binary search. */

/** The lowest number below `end` that passes, or `end`. All numbers above one that passes must pass. */
export function bisect(end: number, passes: (at: number) => boolean): number {
  let low = 0
  let high = end
  while (low < high) {
    const middle = (low + high) >>> 1
    if (passes(middle)) high = middle
    else low = middle + 1
  }
  return low
}

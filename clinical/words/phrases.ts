/** Small helpers for the English phrases and code tables of a chart. */

export function times(n: string): string {
  if (n === '1') return 'once'
  return n === '2' ? 'twice' : `${n} times`
}

/** Writes a count with its unit, such as "1 day" or "3 days". */
export const some = (n: string, unit: string): string => `${n} ${unit}${n === '1' ? '' : 's'}`

/** Parses a table that is written as `CODE words, CODE words`. */
export const codes = (list: string): Readonly<Record<string, string>> =>
  Object.fromEntries(list.split(/,\s+/).map((each) => each.split(/ (.*)/, 2)))

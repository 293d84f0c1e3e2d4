/** What the tables of words share. */

export const times = (n: string): string =>
  n === '1' ? 'once' : n === '2' ? 'twice' : `${n} times`
export const some = (n: string, unit: string): string => `${n} ${unit}${n === '1' ? '' : 's'}`
/** A table of codes, written as `CODE words, CODE words`. */
export const codes = (list: string): Readonly<Record<string, string>> =>
  Object.fromEntries(list.split(/,\s+/).map((each) => each.split(/ (.*)/, 2)))

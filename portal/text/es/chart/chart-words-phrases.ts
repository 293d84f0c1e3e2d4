// Counts are always digits, because the word for eleven is the English word for one time.
export const times = (n: string): string => (n === '1' ? '1 vez' : `${n} veces`)
export const some = (n: string, unit: string): string =>
  `${n} ${n === '1' ? unit : unit === 'mes' ? 'meses' : `${unit}s`}`
export const codes = (list: string): Readonly<Record<string, string>> =>
  Object.fromEntries(list.split(/,\s+/).map((each) => each.split(/ (.*)/, 2)))

/** Reads a summary's diagnoses literally, against what was coded at each visit. */
import type { Summary } from '../../client/summary/index.ts'
import { dateWords } from '../../clinical/values.ts'

/** A diagnosis in the sender's words, and the start of its visit. */
export interface Coded {
  readonly wording: string
  readonly start: string
}

const plain = (words: string): string =>
  words
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, ' ')
    .trim()

/** The count and date that a line must give a wording. */
function trueDates(name: string, coded: readonly Coded[]): string {
  const own = coded.filter(({ wording }) => plain(wording) === plain(name))
  const days = [...new Set(own.map(({ start }) => start.slice(0, 10)))].sort()
  const last = dateWords(days.at(-1) ?? '')
  return days.length > 1
    ? `coded at ${days.length} visits, last on ${last}`
    : `at the visit of ${last}`
}

/** The counts and dates that are not those of the diagnosis before them. */
export function falseClaims(
  { problems, pastIllnesses }: Summary,
  coded: readonly Coded[],
): string[] {
  return [...problems, ...pastIllnesses].flatMap(({ name, remarks }) =>
    remarks.flatMap((remark) => {
      const [, other, dates] =
        /^(?:also (.*) )?((?:coded at|at the visit of) \d.*)/.exec(remark) ?? []
      const earlier = remarks.find((each) => /^and \d+ earlier$/.test(each))
      if (dates === undefined) return []
      const said = earlier
        ? dates.replace(
            'at the visit of',
            `coded at ${Number(earlier.split(' ')[1]) + 1} visits, last on`,
          )
        : dates
      return said === trueDates(other ?? name, coded) ? [] : [`${name}: ${remark}`]
    }),
  )
}

/** The wordings that no line of the summary has. */
export function vanished({ patient: _, ...lists }: Summary, coded: readonly Coded[]): string[] {
  const printed = Object.values(lists).flatMap((lines) => lines.map(({ text }) => plain(text)))
  const wordings = [...new Set(coded.map(({ wording }) => wording))]
  return wordings.filter((each) => !printed.some((line) => line.includes(plain(each))))
}

/** Takes what every line of a list says out of the lines, so that it is shown once, above them. */
import { joined } from '../json.ts'
import { text } from '../words/words.ts'
import { flagWords } from './lines.ts'
import type { Fact, Medicine } from './types.ts'

export interface ShownList<T extends Fact> {
  /** What holds for all lines, as a sentence, or ''. */
  readonly remark: string
  /** The lines without it. A medicine without a dose says so in `dosage`, unless the remark does. */
  readonly lines: T[]
}

const lacksDose = (line: Fact & Partial<Medicine>): boolean => line.dosage === ''

/** What a line may share with others. A danger, and a pointer to the conflicts, stay on their line. */
function remarksOf(line: Fact): string[] {
  const flags = line.flags.filter(({ tone, negates }) => tone !== 'danger' && !negates)
  return [
    ...flags.map(({ words }) => words),
    ...(lacksDose(line) ? [text.dosage.none] : []),
    ...line.remarks.filter((each) => each !== text.summary.disputed),
  ]
}

function withoutRemarks<T extends Fact>(line: T, common: readonly string[]): T {
  const flags = line.flags.filter(({ words }) => !common.includes(words))
  const isDoseCommon = common.includes(text.dosage.none)
  const parts = line.text.split('; ').map((part) => {
    if (part === flagWords(line.flags)) return flagWords(flags)
    if (common.includes(part)) return ''
    return isDoseCommon ? part.replace(`: ${text.dosage.none}`, '') : part
  })
  return {
    ...line,
    text: joined(parts, '; '),
    flags,
    remarks: line.remarks.filter((each) => !common.includes(each)),
    ...(lacksDose(line) && !isDoseCommon && { dosage: text.dosage.none }),
  }
}

/** Prepares a list of the summary for display. The summary's own lines stay whole, for programs. */
export function withCommonRemark<T extends Fact>(lines: readonly T[]): ShownList<T> {
  const [first = [], ...others] = lines.map(remarksOf)
  const common =
    others.length > 0 ? first.filter((each) => others.every((one) => one.includes(each))) : []
  return {
    remark: common.length > 0 ? text.lists.forAll(joined([...new Set(common)], '; ')) : '',
    lines: lines.map((line) => withoutRemarks(line, common)),
  }
}

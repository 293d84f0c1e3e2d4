/** The problem list. */
import { type RecordFacts } from '../facts.ts'
import { distinct, textAt } from '../json.ts'
import { type Fact, type Summary } from './types.ts'
import { conceptWords, dateWords } from '../values.ts'
import { text } from '../words/words.ts'
import { sameThings } from './lines.ts'
import { disputes, lineOf, reconcile, type Rules, type Thing } from './reconcile.ts'

const words = text.summary
const RULES: Rules = { group: sameThings, disputes }

function problemOf(thing: Thing): Fact {
  const onsets = thing.current.map(({ json }) => textAt(json, 'onsetDateTime', 'onsetPeriod.start'))
  const [onset] = distinct(onsets).sort()
  const { json, date } = thing.lead
  const when = onset ? words.since(dateWords(onset)) : date && words.dated(dateWords(date))
  const severity = conceptWords(json!['severity'])
  const fact = lineOf(thing, severity, [when])
  return { ...fact, remarks: distinct([severity, ...fact.remarks]) }
}

const SOCIAL =
  /\b(?:(?:un)?employ(?:ed|ment)|labou?r force|educat(?:ed|ion)|criminal record|military service|armed forces)\b/i

/** Work, schooling and the like, which ICD-10 has from Z55 to Z65. */
const isSocial = ({ name, codes }: Fact): boolean =>
  SOCIAL.test(name) ||
  codes.some(({ system, code }) => /icd-10/i.test(system) && /^Z(?:5[5-9]|6[0-5])/.test(code))

export function addProblems(
  readings: readonly RecordFacts[],
  nowMs: number,
  summary: Summary,
): void {
  for (const each of reconcile(readings, nowMs, summary, RULES))
    summary.problems.push(problemOf(each))
  summary.problems.sort((a, b) => Number(isSocial(a)) - Number(isSocial(b)))
}

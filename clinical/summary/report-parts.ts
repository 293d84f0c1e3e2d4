/** Puts the findings of one study into words, so that each stays with its site or specimen. */
import type { RecordFacts } from '../facts.ts'
import { distinct, joined, textAt, textsAt, valuesAt } from '../json.ts'
import { subIdsOf } from '../observation.ts'
import { isConclusion, isSubjectLine } from '../report-kinds.ts'
import { conceptOrCode, folded } from '../values.ts'
import type { ResultTree } from './family.ts'
import { flagWords } from './lines.ts'

/** Deeper groups stay in the sender's order. */
const DEPTH_MAX = 8

interface ReportLine {
  readonly record: RecordFacts
  /** The groups that it is in, outermost first. '' stands for none at that depth. */
  readonly path: readonly string[]
  readonly words: string
}

/** One line, or the lines that the sender grouped. */
interface Part {
  readonly records: readonly RecordFacts[]
  readonly words: string
}

/** The heading under which a report that is one text concludes. */
const CONCLUDING_HEADING = /(?<!(?:clinical|prior|previous) )\b(?:impression|conclusion)s?:/i

export const oneLine = (words: string): string => words.replaceAll(/\s+/g, ' ').trim()

/** Names a record's specimen and site. */
export function subjectsOf(record: RecordFacts, family: ResultTree): string[] {
  const specimen = family.specimen(record)
  const sites = [record.json!['bodySite'], ...valuesAt(specimen?.json, 'collection.bodySite')]
  return distinct([specimen?.words ?? '', ...sites.map(conceptOrCode)])
}

/** Sorts findings as their report lists them. Any that it does not list come last. */
function inReportOrder(
  head: RecordFacts,
  findings: readonly RecordFacts[],
  family: ResultTree,
): RecordFacts[] {
  const listed = new Set<RecordFacts>()
  const visit = (parent: RecordFacts, depth: number): void => {
    for (const each of family.members(parent)) {
      if (listed.has(each)) continue
      listed.add(each)
      if (depth < DEPTH_MAX) visit(each, depth + 1)
    }
  }
  visit(head, 0)
  const own = new Set(findings)
  return [...new Set([...listed, ...findings])].filter((each) => own.has(each))
}

/** Joins the lines of each group, in brackets, at the place of the group's first line. */
function gather(lines: readonly ReportLine[], depth: number): Part[] {
  const isDeepest = depth >= DEPTH_MAX || lines.every(({ path }) => path.length <= depth)
  if (isDeepest) return lines.map(({ record, words }) => ({ records: [record], words }))
  const isUndivided = new Set(lines.map(({ path }) => path[depth] ?? '')).size === 1
  if (isUndivided) return gather(lines, depth + 1)
  const groups = Map.groupBy(lines, (line) => line.path[depth] || line)
  return [...groups.values()].map((group) => {
    const words = textsAt(gather(group, depth + 1), 'words').join('; ')
    const records = group.map(({ record }) => record)
    return { records, words: group.length > 1 ? `[${words}]` : words }
  })
}

/** Puts each finding into words, with whatever does not hold for all of them. */
function describeLines(
  head: RecordFacts,
  findings: readonly RecordFacts[],
  family: ResultTree,
): ReportLine[] {
  const subIds = subIdsOf(findings.map(({ json }) => json!))
  const subjects = findings.map((each) => subjectsOf(each, family).join(', '))
  const flags = findings.map((each) => flagWords(each.flags))
  const [hasOneSubject, hasSameFlags] = [subjects, flags].map((all) => new Set(all).size === 1)
  const specimens = findings.map(({ json }) => textAt(json, 'specimen.reference'))
  return findings.map((record, at) => {
    const { title, type, value, json } = record
    const panels = family
      .lineage(record)
      .filter((each) => each !== head && each.json!['hasMember'])
      .toReversed()
    const headings = panels.filter((each) => each.value === '').map((each) => each.title)
    const addsNoName = title === type || folded(title) === folded(head.title)
    const details = joined(
      [hasOneSubject ? '' : subjects[at]!, hasSameFlags ? '' : flags[at]!],
      ', ',
    )
    const label = joined([...headings, addsNoName ? '' : title], ', ')
    const notes = textsAt(json, 'note.text').map((each) => `“${each}”`)
    const words = joined(
      [joined([label, details && `(${details})`]), joined([value, ...notes])],
      ': ',
    )
    const panelKeys = panels.map((each) => each.fullUrl ?? each.record)
    const path = [...panelKeys, ...(subIds[at]?.split('.') ?? [])]
    return { record, path: path.length > 0 ? path : [specimens[at]!], words: oneLine(words) }
  })
}

/** Divides the parts of a report in which no line concludes. A single text may do so under a heading. */
function divideAtHeading(parts: string[]): { concluding: string[]; other: string[] } {
  const [whole = ''] = parts
  const at = parts.length === 1 ? whole.search(CONCLUDING_HEADING) : -1
  // An addendum at the top may overrule the impression.
  if (at <= 0 || /addend|correct|amend/i.test(whole.slice(0, at)))
    return { concluding: [], other: parts }
  return { concluding: [whole.slice(at)], other: [whole.slice(0, at).trim()] }
}

/**
 * Divides a study's findings into those that conclude, with their sites, and the rest. If the report
 * repeats a name, its order may be all that ties one line to another, so it is not divided.
 */
export function describeFindings(
  head: RecordFacts,
  findings: readonly RecordFacts[],
  family: ResultTree,
): { concluding: string[]; other: string[] } {
  const parts = gather(describeLines(head, inReportOrder(head, findings, family), family), 0)
  const wordsOf = (some: readonly Part[]): string[] => some.map(({ words }) => words)
  if (!findings.some(isConclusion)) return divideAtHeading(wordsOf(parts))
  const repeatsName = distinct(textsAt(findings, 'title')).length < findings.length
  const concludes = ({ records }: Part): boolean =>
    repeatsName || records.some((each) => isConclusion(each) || isSubjectLine(each))
  const other = parts.filter((each) => !concludes(each))
  return { concluding: wordsOf(parts.filter(concludes)), other: wordsOf(other) }
}

/** Builds the summary's reports: one line for each study, with its findings. None replaces another. */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, listOf, textAt, textsAt } from '../json.ts'
import { isFromMessage } from '../observation.ts'
import { hasGeneralName, isRequestLine, isStain } from '../report-kinds.ts'
import { codeWords, conceptWords, dateWords, folded, foldedWords } from '../values.ts'
import { text } from '../words/words.ts'
import { isVoid, type ResultTree } from './family.ts'
import { isReportRecord, type Study } from './findings.ts'
import { namesMicrobe } from './isolates.ts'
import { buildFact, firstOfEach, flagWords, nameKey, whenWords } from './lines.ts'
import type { SummaryPart } from './parts.ts'
import { describeFindings, oneLine, subjectsOf } from './report-parts.ts'
import type { Report, Result } from './types.ts'

const words = text.results
/** The words by which a culture or stain says that it shows nothing, or only harmless flora. */
const UNREMARKABLE =
  /^\W*(?:(?:no|none|not|sterile)\b|<)|(?<!gram.)\bnegative\b|\bno (?:\w*organisms|growth)|not performed|flora|contaminat|mixed bacteri/i
/** The references whose display can name the study of a finding that is in no report. */
const STUDY_NAMES = ['partOf.display', 'basedOn.display', 'derivedFrom.display']

/** What one study says. */
interface Account extends Study {
  readonly name: string
  /** The record that gives its date. */
  readonly dated: RecordFacts
  readonly records: readonly RecordFacts[]
  readonly flags: Report['flags']
  readonly conclusion: string
  readonly remarks: readonly string[]
}

/** Names a study, with the specimen and site that all its findings share. */
function nameStudy(head: RecordFacts, lines: readonly RecordFacts[], family: ResultTree): string {
  const title = head.title === head.type ? text.unnamed(head.type) : head.title
  const subjects = (lines.length > 0 ? lines : [head]).map((each) => subjectsOf(each, family))
  const isShared = new Set(subjects.map(String)).size === 1
  const isSaid = (part: string): boolean =>
    foldedWords(part).every((word) => foldedWords(title).includes(word))
  const citedStudy = hasGeneralName(head) ? textAt(head.json, ...STUDY_NAMES) : ''
  const added = [citedStudy, ...(isShared ? subjects[0]! : [])].filter((each) => !isSaid(each))
  return added.length > 0 ? `${title} (${added.join(', ')})` : title
}

/** Lists a report's own conclusion, in words and in codes. */
function ownConclusion({ json }: RecordFacts): string[] {
  const written = oneLine(textsAt(json, 'conclusion').join(' '))
  const coded = listOf(json!['conclusionCode']).map((each) => conceptWords(each) || codeWords(each))
  return distinct([written, ...coded.filter((each) => folded(each) !== folded(written))])
}

function readStudy(study: Study, findings: readonly RecordFacts[], family: ResultTree): Account {
  const { head } = study
  const lines = findings.filter((each) => !isReportRecord(each))
  const own = lines.length < findings.length ? ownConclusion(head) : []
  const { concluding, other } = describeFindings(head, lines, family)
  // In an HL7 v2 message the report's own words are a note, such as whom the laboratory has called.
  const hasConclusion =
    concluding.length > 0 || (own.length > 0 && !lines.some(({ json }) => isFromMessage(json!)))
  const isRepeat = (part: string): boolean => lines.some(({ value }) => oneLine(value) === part)
  const leading = [
    ...own.filter((each) => !isRepeat(each) || concluding.length === 0),
    ...concluding,
  ]
  const rest = other.filter((each) => !own.includes(each))
  const records = [...new Set([head, ...lines.flatMap((each) => family.lineage(each))])]
  // A result holds under a withdrawn report only if it was issued after the withdrawal.
  const valid = [head, ...lines].filter((each) => !isVoid(each))
  const flags = firstOfEach(
    valid.flatMap((each) => each.flags),
    (flag) => flag.words,
  )
  const isBesideFile = 'presentedForm' in head.json! && lines.length > 0
  const fileRemarks = isBesideFile ? [words.alsoFile] : []
  return {
    ...study,
    name: nameStudy(head, lines, family),
    dated: head.json!['effectiveDateTime'] ? head : (lines.find(({ date }) => date) ?? head),
    records: records.filter((each) => !isVoid(each)),
    // Senders mark prose as normal by default, and one normal line does not make a study so.
    flags: flags.filter(({ code }) => code !== 'normal'),
    conclusion: (hasConclusion ? leading : [...leading, ...rest]).join('; ') || words.onlyFile,
    remarks: hasConclusion ? rest : fileRemarks,
  }
}

const isCorrected = ({ flags }: Account): boolean =>
  flags.some(({ code }) => code === 'corrected' || code === 'amended')

/** Whether one source has given two reports different numbers. */
function areNumberedApart({ head: one }: Account, { head: other }: Account): boolean {
  const [own, others] = [one, other].map(({ json }) => textsAt(json, 'identifier.value'))
  const haveNumbers = own!.length > 0 && others!.length > 0
  return one.source === other.source && haveNumbers && !own!.some((each) => others!.includes(each))
}

/**
 * Marks each study whose correction is another record, with the same name and time. The study keeps
 * its line, because the correction may be that of a second specimen.
 */
function markOutdated(accounts: readonly Account[]): Account[] {
  const keyOf = ({ name, dated }: Account): string => `${nameKey(name)} ${dated.ms}`
  const correctionsByKey = Map.groupBy(accounts.filter(isCorrected), keyOf)
  const flag = { code: 'has-correction', words: words.hasCorrection, tone: 'warning' } as const
  return accounts.map((account) => {
    const corrections = isCorrected(account) ? [] : (correctionsByKey.get(keyOf(account)) ?? [])
    const isOutdated = corrections.some(
      (each) => each.conclusion !== account.conclusion && !areNumberedApart(each, account),
    )
    return isOutdated ? { ...account, flags: [flag, ...account.flags] } : account
  })
}

/**
 * Builds a key that is equal for the studies that share a line: the copies of one study, and the
 * cultures, stains and comments that say the same each time.
 */
function lineKey({ kind, name, dated, flags, conclusion, remarks }: Account): string {
  const isRoutine = kind === undefined || kind === 'microbiology'
  const date = isRoutine && conclusion !== words.onlyFile ? '' : dated.date
  return [name, date, flagWords(flags), conclusion, ...remarks].join('\n')
}

/** Builds the line of studies that say the same. They are newest first. */
function buildReport(same: readonly Account[], growth: string): Report {
  const { head, name, dated, flags, conclusion, remarks: findings } = same[0]!
  const earlier = distinct(same.map((each) => each.dated.date)).filter((one) => one !== dated.date)
  const repeats =
    earlier.length > 0
      ? words.sameBefore(earlier.length, dateWords(earlier.at(-1)!, { withTime: true }))
      : ''
  const remarks = [...findings, repeats, growth].filter(Boolean)
  const heading = `${name} (${joined([whenWords(dated), flagWords(flags)], ', ')})`
  const line = joined([`${heading}: ${conclusion}`, ...remarks], '; ')
  const fact = buildFact(
    head,
    same.flatMap(({ records }) => records),
    line,
  )
  return { ...fact, kind: 'results', name, date: dated.date, flags, conclusion, remarks }
}

/** Gives a study's line as a result. */
function asResult({ conclusion, ...fact }: Report, { kind }: Study): Result {
  const isAbnormal = fact.flags.some(({ code }) => code === 'abnormal')
  const noNumber = { quantity: null, range: '', trend: null, earlier: [] }
  const group = kind === 'imaging' ? 'other' : 'laboratory'
  return { ...fact, value: conclusion, isAbnormal, ...noNumber, group }
}

/**
 * Whether a study is listed as a report. A lone line is only a result if it gives the request, or if
 * it is a culture or stain that shows nothing. A culture that has its own line is listed for a stain.
 */
function isListed({ kind, head, conclusion, records }: Account, hasGrowth: boolean): boolean {
  if (kind === 'microbiology' && hasGrowth) return records.some(isStain)
  if (kind === undefined || isReportRecord(head)) return kind !== undefined
  if (kind !== 'microbiology') return !(hasGeneralName(head) && isRequestLine(head))
  return hasFlag(head, 'abnormal') || namesMicrobe(conclusion) || !UNREMARKABLE.test(conclusion)
}

/**
 * Builds the lines of the studies. `studyByFinding` has the valid findings, and `organismsByRecord`
 * the records that stand in a culture's line. Both results and reports come newest first.
 */
export function summarizeReports(
  studyByFinding: ReadonlyMap<RecordFacts, Study>,
  organismsByRecord: ReadonlyMap<RecordFacts, string[]>,
  family: ResultTree,
): SummaryPart {
  const accounts = [...Map.groupBy([...studyByFinding], ([, { head }]) => head).values()]
    .map((pairs) =>
      readStudy(
        pairs[0]![1],
        pairs.map(([finding]) => finding),
        family,
      ),
    )
    .sort(
      (a, b) =>
        compare(b.dated.ms, a.dated.ms) ||
        compare(a.name, b.name) ||
        compare(a.conclusion, b.conclusion),
    )
  const grown = [...organismsByRecord.keys()]
    .filter((each) => organismsByRecord.get(each)!.length > 0)
    .sort((a, b) => compare(b.ms, a.ms))
  const grownByName = Map.groupBy(grown, (each) => nameKey(nameStudy(each, [], family)))

  /** Names what grew at or after a study, so that "No growth" does not pass for the latest word. */
  function growthRemark({ head, name, dated }: Account): string {
    const [newest] = grownByName.get(nameKey(name)) ?? []
    const growth = organismsByRecord.get(head)?.length ? head : newest
    if (growth === undefined || (growth !== head && growth.ms < dated.ms)) return ''
    return words.grew(whenWords(growth), organismsByRecord.get(growth)!)
  }

  const reports: Report[] = []
  const results: Result[] = []
  for (const same of Map.groupBy(markOutdated(accounts), lineKey).values()) {
    const newest = same[0]!
    const report = buildReport(same, growthRemark(newest))
    const result = asResult(report, newest)
    const isReport = isListed(newest, organismsByRecord.has(newest.head))
    if (isReport) reports.push(report)
    results.push(isReport ? { ...result, isReport } : result)
  }
  return { reports, results }
}

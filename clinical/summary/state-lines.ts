/** Words the line of a lasting state or a recent grave event, and says where it comes from. */
import { joined } from '../json.ts'
import type { State } from '../terminology/lasting-states.ts'
import { dateWords } from '../values.ts'
import { text } from '../words/words.ts'
import { displayName, firstOfEach, recordWords, toSource } from './lines.ts'
import { statedMs } from './reconcile.ts'
import { countVisits, isOperation, isUnconfirmed, numbersOf } from './state-evidence.ts'
import type { Mention } from './state-evidence.ts'
import { plainLine, whenStated } from './stated.ts'
import type { Fact, Source } from './types.ts'

/** What a state's line is made of. */
export interface StateWordings {
  readonly lead: Mention
  /** The further diagnoses that it names. */
  readonly others: readonly Mention[]
  /** The state's diagnoses and operations in the whole chart, newest first. */
  readonly all: readonly Mention[]
}

/** A source of a state's line, with its own wording, since the line does not name them all. */
function wordedSource({ record, date }: Mention): Source {
  const source = toSource(record)
  return { ...source, date, text: joined([displayName(record), source.text], ', ') }
}

const withWordingOf = ({ wording }: Mention, all: readonly Mention[]): Mention[] =>
  all.filter((each) => each.wording === wording)

/** Says at how many visits this very wording was coded, and when last. */
function describeVisits(named: Mention, all: readonly Mention[]): string {
  const diagnoses = withWordingOf(named, all).filter((each) => !isOperation(each))
  const [last = named] = diagnoses
  const count = countVisits(diagnoses)
  return count > 1 ? text.lists.codedAt(count, dateWords(last.date)) : whenStated(last.record)
}

/** Names each further diagnosis, with its own count and date. */
export const describeOthers = (others: readonly Mention[], all: readonly Mention[]): string[] =>
  firstOfEach(others, ({ wording }) => wording).map((each) =>
    text.summary.also(joined([displayName(each.record), describeVisits(each, all)], ' ')),
  )

function buildLine({ lead, all }: StateWordings, remarks: readonly string[]): Fact {
  const fact = plainLine([lead.record], ...remarks)
  return { ...fact, kind: 'conditions', date: all[0]!.date, records: all.map(wordedSource) }
}

/** Builds the line of a state that holds. `denial` is an older record that ruled it out. */
export function buildStateLine(wordings: StateWordings, denial: Mention | undefined): Fact {
  const { lead, others, all } = wordings
  const last = all.find((each) => !isOperation(each))
  const isLastNamed = [lead, ...others].some(
    (each) =>
      last === undefined ||
      withWordingOf(each, all)[0]!.date.slice(0, 10) >= last.date.slice(0, 10),
  )
  const fact = buildLine(wordings, [
    isOperation(lead) ? text.lists.fromOperation : text.lists.fromVisits,
    describeVisits(lead, all),
    isLastNamed ? '' : text.lists.related(whenStated(last!.record)),
    ...describeOthers(others, all),
    denial ? text.summary.also(recordWords(denial.record)) : '',
  ])
  return denial ? withSources(fact, [wordedSource(denial)]) : fact
}

/** Builds the line of a tumour or an event that is no longer among the problems. */
export function buildPastLine(wordings: StateWordings, hasEnded: boolean): Fact {
  const { lead, others, all } = wordings
  return buildLine(wordings, [
    describeVisits(lead, all),
    ...describeOthers(others, all),
    hasEnded ? '' : text.lists.mayNotHaveEnded,
  ])
}

/** Whether the visits say more than an older entry of the problem list: a new event, stage or certainty. */
export function isNews(state: State, lead: Mention, listed: Mention): boolean {
  const isOtherStage = numbersOf(lead) !== '' && numbersOf(lead) !== numbersOf(listed)
  const isConfirmation = isUnconfirmed(listed) && !isUnconfirmed(lead)
  const isNew = state.isEvent === true || isOtherStage || isConfirmation
  return isNew && lead.ms > statedMs(listed.record)
}

/** Adds records to a line, each once. */
export function withSources(fact: Fact, sources: readonly Source[]): Fact {
  const all = [...fact.records, ...sources]
  const records = firstOfEach(all, ({ source, record }) => JSON.stringify([source, record]))
  return { ...fact, records }
}

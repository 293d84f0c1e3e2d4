/** Decides which lasting states and recent grave events hold today by the diagnoses of visits. */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, textAt } from '../json.ts'
import { STATES, type State } from '../terminology/lasting-states.ts'
import { EPISODE } from '../terminology/state-names.ts'
import { isAbout } from '../terminology/topics.ts'
import { DAY_MS, instantOf } from '../values.ts'
import { statedMs } from './reconcile.ts'
import { codedDate, collectEvidence, countVisits, isCoded, isOperation } from './state-evidence.ts'
import { isUnconfirmed, numbersOf, type Evidence, type Mention } from './state-evidence.ts'
import { buildPastLine, buildStateLine, describeOthers, isNews } from './state-lines.ts'
import type { StateWordings } from './state-lines.ts'
import { chooseLead, chooseOthers } from './state-wordings.ts'
import { isVisitDiagnosis } from './stated.ts'
import type { Fact } from './types.ts'

/** Diagnoses this close together are of one episode. */
const EPISODE_MS = 30 * DAY_MS
/** A state of one episode lapses after this time, once so many later visits have omitted it. */
const LAPSE_MS = 730 * DAY_MS
const LAPSE_VISITS = 3

/** A state that holds today by the diagnoses of visits. */
export interface CodedState {
  /** Its place among the problems. */
  readonly rank: number
  readonly fact: Fact
  /** The entry of the problem list that has it already. */
  readonly listed: RecordFacts | undefined
  /** What the line of that entry must add, such as a later stage. */
  readonly news: readonly string[]
}

export interface CodedStates {
  readonly states: readonly CodedState[]
  /** The tumours and the gravest events that no longer stand. */
  readonly remembered: readonly Fact[]
  /** The records that these lines name, and that so need no other line. */
  readonly covered: ReadonlySet<RecordFacts>
  /** For a diagnosis of a state that is over, the record that resolves or refutes it. */
  readonly endings: ReadonlyMap<RecordFacts, RecordFacts>
  /** The place of each record that states a lasting state or a recent event. */
  readonly ranks: ReadonlyMap<RecordFacts, number>
}

/** The time against which a record's age is measured. */
type Clock = (ms: number) => number

/** Whether a state's time limit has not run out for a record. One without a date is never recent. */
function isInTime({ days, isEvent }: State, mention: Mention, clock: Clock): boolean {
  if (days === undefined) return true
  const onsetMs = instantOf(textAt(mention.record.json, 'onsetDateTime', 'onsetPeriod.start'))
  const ms = isEvent && onsetMs > -Infinity ? onsetMs : mention.ms
  return clock(ms) - ms <= days * DAY_MS
}

/** Whether a record that is resolved or refuted is about the whole state, and not one episode or type. */
function concernsState(state: State, past: Mention, lead: Mention): boolean {
  if (hasFlag(past.record, 'entered-in-error') || isOperation(past)) return false
  if (past.record.title === lead.record.title) return true
  if (!state.isEvent && isAbout(EPISODE, past.terms)) return false
  return numbersOf(past) === '' || numbersOf(past) === numbersOf(lead)
}

/** Whether a record that is resolved or refuted is not known to be older than the last diagnosis. */
function endsAfter({ record, ms }: Mention, last: Mention): boolean {
  const end = textAt(record.json, 'abatementDateTime', 'abatementPeriod.end')
  if (end !== '') return end.slice(0, 10) >= last.date.slice(0, Math.min(end.length, 10))
  const saidMs = Math.max(ms, statedMs(record))
  return saidMs === -Infinity || saidMs >= last.ms
}

/** Whether a transplant came after the last diagnosis. A state that returned after a transplant stays. */
function isCured(last: Mention, transplants: readonly Mention[]): boolean {
  if (last.ms === -Infinity) return false
  const day = last.date.slice(0, 10)
  if (transplants.some((each) => isOperation(each) && each.date.slice(0, 10) >= day)) return true
  const dated = transplants.filter(({ ms }) => ms > -Infinity)
  return dated.some(({ ms }) => ms > last.ms) && !dated.some(({ ms }) => ms < last.ms)
}

/** What the whole chart says, against which each state is judged. */
interface Chart {
  readonly evidence: readonly Evidence[]
  readonly clock: Clock
  /** The start of each day on which a visit with diagnoses began. */
  readonly visitDays: readonly number[]
}

function readChart(records: readonly RecordFacts[], nowMs: number): Chart {
  // Research data has its dates shifted into the future. There, the last record stands for today.
  const lastMs = records.reduce((latest, { ms }) => Math.max(latest, ms), nowMs)
  const days = records.filter(isVisitDiagnosis).map((each) => codedDate(each).slice(0, 10))
  return {
    evidence: collectEvidence(records, nowMs),
    clock: (ms) => (ms > nowMs + DAY_MS ? lastMs : nowMs),
    visitDays: distinct(days).map((day) => instantOf(day)),
  }
}

/** Whether a state was coded in only one episode, long ago, as a dialysis in intensive care is. */
function hasLapsed(state: State, coded: readonly Mention[], { clock, visitDays }: Chart): boolean {
  const lastMs = coded[0]!.ms
  if (state.isForLife || lastMs === -Infinity) return false
  if (lastMs - coded.at(-1)!.ms > EPISODE_MS || clock(lastMs) - lastMs <= LAPSE_MS) return false
  return visitDays.filter((ms) => ms > lastMs + EPISODE_MS).length >= LAPSE_VISITS
}

/** The diagnoses by which a state holds unless a record resolves or refutes it, newest first. */
function selectCoded({ state, holding, history }: Evidence, chart: Chart): Mention[] {
  const isRecent = (each: Mention): boolean => isInTime(state, each, chart.clock)
  const coded = holding.filter((each) => isCoded(each) && (!state.isEvent || isRecent(each)))
  const [last] = coded
  if (last === undefined || !isRecent(last) || hasLapsed(state, coded, chart)) return []
  // One admitting or working diagnosis is only a suspicion.
  if (coded.every(isUnconfirmed) && countVisits(coded) < 2) return []
  const transplants = chart.evidence.find((each) => each.state === state.curedBy)?.holding ?? []
  const confirmed = transplants.filter((each) => !isUnconfirmed(each))
  const isOver = isCured(last, confirmed) || history.some(({ ms }) => ms > last.ms)
  return isOver ? [] : coded
}

/** Gives each record the place of the gravest state that it names. An old event gives none. */
function rankRecords({ evidence, clock }: Chart): Map<RecordFacts, number> {
  const ranks = new Map<RecordFacts, number>()
  for (const { state, holding } of evidence.toReversed())
    for (const each of holding)
      if (!state.isEvent || isInTime(state, each, clock))
        ranks.set(each.record, STATES.indexOf(state))
  return ranks
}

/** A state that holds, before it is put into words. */
interface Standing extends StateWordings {
  readonly rank: number
  readonly listed: Mention | undefined
  readonly denial: Mention | undefined
}

const newestFirst = (all: readonly Mention[]): Mention[] =>
  [...new Set(all)].sort((a, b) => compare(b.ms, a.ms))

/** The records whose wording is among those that are `named`. */
const selectNamed = (named: readonly Mention[], all: readonly Mention[]): RecordFacts[] =>
  all
    .filter((each) => named.some(({ wording }) => wording === each.wording))
    .map(({ record }) => record)

/** Joins the states that one diagnosis names best, such as "heart failure and kidney failure". */
function mergeTwins<T extends StateWordings>(
  states: readonly T[],
  keyOf: (each: T) => unknown,
): T[] {
  return [...Map.groupBy(states, keyOf).values()].map((twins) => ({
    ...twins[0]!,
    others: twins.flatMap(({ others }) => others),
    all: newestFirst(twins.flatMap(({ all }) => all)),
  }))
}

/** Chooses what a line adds to its lead, or to the entry of the problem list that has the state. */
function chooseAdditions(
  state: State,
  lead: Mention,
  coded: readonly Mention[],
  listed: Mention | undefined,
): Mention[] {
  if (listed === undefined) return chooseOthers(state, [lead], coded)
  const news = isNews(state, lead, listed) ? [lead] : []
  return [...news, ...chooseOthers(state, [listed, ...news], coded)]
}

/** The wordings of a tumour or a grave event that was coded at visits, and does not stand today. */
function recall({
  state,
  holding,
  history,
  past,
}: Evidence): (StateWordings & { hasEnded: boolean })[] {
  const active = holding.filter((each) => !isUnconfirmed(each) && each.ms > -Infinity)
  const [last] = active
  if (!state.isRemembered || last === undefined || !holding.every(isCoded)) return []
  const named = chooseLead(
    state,
    active.filter(({ ms }) => ms === last.ms),
  )
  if (past.some((each) => concernsState(state, each, named) && endsAfter(each, last))) return []
  const ends = history.filter(({ ms }) => ms > last.ms)
  const end = ends.find(isCoded)
  const others = [...(end ? [named] : []), ...chooseOthers(state, [named], active)]
  const all = newestFirst([...holding, ...history.filter(isCoded)])
  return [{ lead: end ?? named, others, all, hasEnded: state.isEvent === true || ends.length > 0 }]
}

/**
 * Finds the states that hold today. `records` are Conditions, and the Procedures among which a
 * transplant may be.
 */
export function findCodedStates(records: readonly RecordFacts[], nowMs: number): CodedStates {
  const chart = readChart(records, nowMs)
  const found: Standing[] = []
  const lapsed: Evidence[] = []
  const endings = new Map<RecordFacts, RecordFacts>()
  const standing = new Set<State>()
  for (const evidence of chart.evidence) {
    const { state, holding, past } = evidence
    const listed = holding.find((each) => !isCoded(each))
    if (listed) standing.add(state)
    const coded = selectCoded(evidence, chart)
    if (coded.length === 0) lapsed.push(evidence)
    if (coded.length === 0 || state.yieldsTo?.some((later) => standing.has(later))) continue

    const lead = chooseLead(state, coded)
    const against = past.filter((each) => concernsState(state, each, lead))
    const ending = against.find((each) => endsAfter(each, coded[0]!))
    if (ending) {
      if (!listed) for (const { record } of coded) endings.set(record, ending.record)
      continue
    }
    standing.add(state)
    // A tumour that has returned is no past illness, so its line names the earlier remission.
    const history = evidence.history.filter(isCoded)
    found.push({
      rank: STATES.indexOf(state),
      lead,
      others: [...chooseAdditions(state, lead, coded, listed), ...history.slice(0, 1)],
      all: newestFirst([...holding.filter(isCoded), ...history]),
      listed,
      denial: against.find(({ record }) => hasFlag(record, 'refuted')),
    })
  }
  const current = mergeTwins(found, (each) => (each.listed ? each : each.lead.wording))
  const over = mergeTwins(lapsed.flatMap(recall), ({ lead }) => lead.wording)
  const covered = [
    ...current.flatMap(({ listed, lead, others, all }) =>
      selectNamed([listed ?? lead, ...others], all),
    ),
    ...over.flatMap(({ lead, others, all }) => selectNamed([lead, ...others], all)),
  ]
  return {
    states: current.map((each) => ({
      rank: each.rank,
      fact: buildStateLine(each, each.denial),
      listed: each.listed?.record,
      news: describeOthers(each.others, each.all),
    })),
    remembered: over.map((each) => buildPastLine(each, each.hasEnded)),
    covered: new Set(covered),
    endings,
    ranks: rankRecords(chart),
  }
}

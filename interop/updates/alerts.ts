/**
 * Ends the Flags that a later ADT message replaces or takes back. A statement is what one field of
 * the message says, such as PV2-45. A visit has at most one Flag for each field.
 */
import { objectOf, textAt } from '../../clinical/json.ts'
import type { AlertStatement } from '../conversion.ts'
import { alertFieldOf, isResuscitationField } from './alert-fields.ts'
import { distinctById, type ChartDraft } from './draft.ts'
import { citedIds, idOf, msOf, timeOf, typeOf } from './elements.ts'
import type { Item } from './item.ts'
import { mergeVersion } from './merge.ts'
import { stateOf } from './state.ts'
import type { Resource } from './view.ts'

const DOUBT = ' (in doubt: its field has since had an unknown value)'

/** Applies a message's statements to the Flags. `items` are its merged resources. */
export async function endReplacedAlerts(
  draft: ChartDraft,
  items: readonly Item[],
  statements: readonly AlertStatement[],
): Promise<void> {
  if (statements.length === 0) return
  const sent = items.map(({ resource }) => resource)
  const flags = distinctById([
    ...(await draft.view.all('Flag')),
    ...sent.filter((each) => typeOf(each) === 'Flag'),
  ])
    .map((each) => draft.current(each))
    .filter((each) => alertFieldOf(each) !== '' && !stateOf(each)?.isSuperseded)
  const visit = sent.find((each) => typeOf(each) === 'Encounter')
  for (const statement of statements) {
    const time = await timeWithinVisit(draft, statement.time, visit && idOf(visit))
    // The message's own Flags are reserved. Where its fields disagree, the reader sees both.
    for (const flag of flags.filter((each) => !draft.isReserved(each))) {
      const isOfVisit = citedIds(flag, 'encounter')[0] === (visit && idOf(visit))
      if (!takesBack(statement, flag, isOfVisit)) continue
      if (statement.isUnread) doubtFlag(draft, flag, statement.time)
      else await endFlag(draft, flag, isOfVisit ? statement.time : time, isOfVisit)
    }
  }
  await keepLatestStatus(
    draft,
    flags.filter((each) => isResuscitationField(alertFieldOf(each))),
  )
}

/** Whether a statement says that a Flag no longer holds, provided that it is the later one. */
function takesBack(
  { field, words, isDenial }: AlertStatement,
  flag: Resource,
  isOfVisit: boolean,
): boolean {
  const flagField = alertFieldOf(flag)
  const isSameKind = isResuscitationField(field) === isResuscitationField(flagField)
  if (!isSameKind || words === textAt(flag, 'code.text')) return false
  if (isResuscitationField(field) && (isDenial || words !== '')) return true
  // A field replaces its earlier value. PD1-15 is about the person, whichever visit it came with.
  return field === flagField && (isOfVisit || field === 'PD1-15')
}

/** Adds a doubt to a Flag's words. A later message that states the Flag again replaces them. */
function doubtFlag(draft: ChartDraft, stored: Resource, time: string | undefined): void {
  const flag = draft.current(stored)
  const words = textAt(flag, 'code.text')
  if (flag['status'] !== 'active' || isBefore(time, timeOf(flag)) || words.endsWith(DOUBT)) return
  const code = { ...objectOf(flag['code']), text: words + DOUBT }
  const version = { resource: { code }, stamp: { recorded: msOf(time) }, state: {} }
  draft.put(mergeVersion(flag, version), stored)
}

/** Ends each resuscitation status that another follows, in whichever order their messages came. */
async function keepLatestStatus(draft: ChartDraft, flags: readonly Resource[]): Promise<void> {
  const times = await Promise.all(flags.map((each) => statedTime(draft, each)))
  const [latest] = times.toSorted((a, b) => (msOf(b) ?? 0) - (msOf(a) ?? 0))
  for (const [at, flag] of flags.entries())
    if (isBefore(times[at], latest)) await endFlag(draft, flag, latest, false)
}

/**
 * Ends a Flag at `time`, unless it was stated later. Within its own visit, the times of the messages
 * decide that. The end is stamped with `time`, so that no earlier message undoes it.
 */
async function endFlag(
  draft: ChartDraft,
  stored: Resource,
  time: string | undefined,
  isOfVisit: boolean,
): Promise<void> {
  const flag = draft.current(stored)
  const isInForce = flag['status'] === 'active' || stateOf(flag)?.isEndedByVisit === true
  const stated = isOfVisit ? timeOf(flag) : await statedTime(draft, flag)
  if (!isInForce || isBefore(time, stated)) return
  const end = isBefore(time, timeOf(flag)) ? timeOf(flag) : time
  const version = {
    resource: { status: 'inactive', period: { end } },
    stamp: { recorded: msOf(end) },
    state: { isEndedByVisit: undefined },
  }
  draft.put(mergeVersion(flag, version), stored)
}

const isBefore = (time: string | undefined, other: string | undefined): boolean =>
  (msOf(time) ?? Infinity) < (msOf(other) ?? -Infinity)

const statedTime = (draft: ChartDraft, flag: Resource): Promise<string | undefined> =>
  timeWithinVisit(draft, timeOf(flag), citedIds(flag, 'encounter')[0])

/**
 * Returns a message's time, or the end of its visit if that is earlier. Billing updates a visit for
 * weeks, and repeats a status that a later visit may have changed.
 */
async function timeWithinVisit(
  draft: ChartDraft,
  time: string | undefined,
  visitId = '',
): Promise<string | undefined> {
  const [visit] = await draft.getCurrent('Encounter', [visitId])
  const end = textAt(visit, 'period.end')
  return isBefore(end, time) ? end : time
}

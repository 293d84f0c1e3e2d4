/** Ends an isolation and a planned procedure with their visit, and restores them if it reopens. */
import { textAt } from '../../clinical/json.ts'
import { alertFieldOf, isResuscitationField } from './alert-fields.ts'
import { distinctById, type ChartDraft } from './draft.ts'
import { citedIds, idOf, msOf, timeOf, typeOf } from './elements.ts'
import type { Item } from './item.ts'
import { numberKeys } from './keys.ts'
import { stateOf, withState } from './state.ts'
import type { Resource } from './view.ts'

/** For each type, its status while it lasts, its status afterwards, and the visits that end it. */
const RULES = [
  { type: 'Flag', open: 'active', ended: 'inactive', by: /^(?:finished|cancelled|entered-in)/ },
  // A procedure is often coded after the discharge, so a finished visit does not show it undone.
  { type: 'Procedure', open: 'preparation', ended: 'not-done', by: /^(?:cancelled|entered-in)/ },
] as const

/** Makes the records of a message's visits follow their status. `items` are its merged resources. */
export async function followVisits(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const sent = items.map(({ resource }) => resource)
  for (const sentVisit of sent.filter((each) => typeOf(each) === 'Encounter')) {
    const visit = draft.current(sentVisit)
    // A renumbered visit may have taken over another record, which earlier entries still cite.
    const isRenumbered = numberKeys(visit).length > 1
    const namesakes = isRenumbered ? await draft.find('Encounter', numberKeys(visit)) : []
    const ids = [...new Set([visit, ...namesakes].map(idOf))]
    const keys = ids.map((id) => `visit ${id}`)
    for (const rule of RULES) {
      const added = sent.filter(
        (each) => typeOf(each) === rule.type && ids.includes(citedIds(each, 'encounter')[0]!),
      )
      for (const record of distinctById([...added, ...(await draft.find(rule.type, keys))]))
        follow(draft, record, visit, rule)
    }
  }
}

/** Ends or restores one record. Its state remembers that only the visit has ended it. */
function follow(
  draft: ChartDraft,
  stored: Resource,
  visit: Resource,
  { open, ended, by }: (typeof RULES)[number],
): void {
  const record = draft.current(stored)
  const state = stateOf(record)
  const isOpen = record['status'] === open
  const isOver = by.test(textAt(visit, 'status'))
  // A message may repeat a cancelled plan after its date, and then reads as if it were done.
  const isRepeatedPlan = record['status'] === 'completed' && state?.isEndedByVisit === true
  if (isRepeatedPlan && !isOver)
    return draft.put(withState(record, { ...state, isEndedByVisit: undefined }), stored)
  const wasEnded = isRepeatedPlan || (record['status'] === ended && state?.isEndedByVisit === true)
  if (isResuscitationField(alertFieldOf(record)) || !(isOpen || wasEnded)) return
  if (isOpen && !isOver) return
  const next = {
    ...record,
    status: isOver ? ended : open,
    ...(typeOf(record) === 'Flag' && { period: periodWithin(record, visit) }),
  }
  draft.put(withState(next, { ...state, isEndedByVisit: isOver || undefined }), stored)
}

/** Ends a Flag's period with its visit. One that was stated after that end has only the end. */
function periodWithin(flag: Resource, visit: Resource): Resource | undefined {
  const start = timeOf(flag)
  const end = visit['status'] === 'finished' ? textAt(visit, 'period.end') : ''
  if (end === '') return start ? { start } : undefined
  return (msOf(start) ?? Infinity) <= msOf(end)! ? { start, end } : { end }
}

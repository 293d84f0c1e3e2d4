/** Version 2 of `emergency`: a review that finds misuse shuts the clinician out of that chart. */
import { equalBytes } from '../../primitives/bytes.ts'
import { EMERGENCY_LIMITS } from '../../primitives/calls/emergency.ts'
import type { Emergency } from '../../primitives/calls/emergency.ts'
import type { CallArgs } from '../../primitives/calls/index.ts'
import { accountsOfPerson } from '../identity/persons.ts'
import { call, defineContract, sourcesOf } from '../runtime/contract.ts'
import type { ApplyContext, Call } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { emergency, emergencyRows } from './contract.ts'
import { isBarred } from './eligibility.ts'
import { bars, emergencies, newest, unreviewed } from './tables.ts'

const first = {
  declare: emergency.calls['declare'] as Call<CallArgs<'emergency', 'declare'>, unknown>,
  review: emergency.calls['review'] as Call<CallArgs<'emergency', 'review'>, Emergency>,
}

const declare = call({
  ...first.declare,
  check(context, args) {
    const checked = first.declare.check(context, args)
    if ('code' in checked) return checked
    const { subject } = args
    // `isBarred` finds the reviews from before this version.
    const hasBar = (account: Uint8Array): boolean =>
      context.block.timeMs < (context.get(bars, account, subject) ?? 0n) ||
      isBarred(context, account, subject)
    const own = accountsOfPerson(sourcesOf(context), context.caller.account)
    return own.some(hasBar) ? refuse('BREAK_GLASS_BARRED') : checked
  },
})

/** Only the newest emergency opens anything. The others end too, so that their rows tell the truth. */
function endEmergencies(context: ApplyContext, clinician: Uint8Array, subject: Uint8Array): void {
  const { timeMs } = context.block
  const last = context.get(newest, clinician, subject)
  if (last === undefined) return
  const waiting = (context.get(unreviewed, clinician) ?? []).map((each) => each.emergency)
  for (const id of [last, ...waiting]) {
    const row = context.get(emergencies, id)!
    if (equalBytes(row.subject, subject) && timeMs < row.until)
      context.put(emergencies, [id], { ...row, until: timeMs })
  }
}

const review = call({
  ...first.review,
  check(context, args) {
    const checked = first.review.check(context, args)
    if ('code' in checked) return checked
    const own = accountsOfPerson(sourcesOf(context), context.caller.account)
    const isOwn = own.some((each) => equalBytes(each, checked.prepared.clinician))
    return isOwn ? refuse('EMERGENCY_UNKNOWN') : checked
  },
  apply(context, args, found) {
    first.review.apply(context, args, found)
    if (args.outcome !== 'unjustified') return
    const { clinician, subject } = found
    context.put(bars, [clinician, subject], context.block.timeMs + EMERGENCY_LIMITS.barredMs)
    for (const account of accountsOfPerson(sourcesOf(context), clinician))
      endEmergencies(context, account, subject)
  },
})

export const emergencyV2 = defineContract({
  ...emergency,
  version: 2,
  calls: { ...emergency.calls, declare, review },
  indexRows: (event, reader) => emergencyRows(event, reader, { whileSuspended: false }),
})

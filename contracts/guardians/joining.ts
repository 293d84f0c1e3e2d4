/** Ends what staff set up for a patient without her say, once she has an account of her own. */
import { appointmentEnded } from '../../primitives/calls/key-changes.ts'
import { FAMILY_PROTOCOL } from '../../primitives/protocol.ts'
import { accounts } from '../identity/accounts.ts'
import { mergeRowOf } from '../identity/merges/tables.ts'
import type { ApplyContext } from '../runtime/contract.ts'
import { nextEpoch } from './appointments.ts'
import { recordKeyChange } from './key-changes.ts'
import { families } from './tables.ts'

/** Call it when `subject` is claimed. She reviews what her representatives have shared. */
export function takeOver(context: ApplyContext, subject: Uint8Array): void {
  const family = context.get(families, subject)
  if (family === undefined) return
  if (family.representatives.length > 0) recordKeyChange(context, subject, 'handover')
  else context.put(families, [subject], nextEpoch(family))
}

/**
 * Ends the appointments and requests at the unclaimed accounts of a group that has a claimed one.
 * The patient cannot sign for those accounts, so she could neither veto nor dismiss there.
 */
export function endAtMergedAccounts(context: ApplyContext, id: Uint8Array): void {
  if (context.block.protocol < FAMILY_PROTOCOL) return
  const { group } = mergeRowOf(context, id)
  const unclaimed = group.filter(
    ({ account }) => context.get(accounts, account)!.signKeys.length === 0,
  )
  if (unclaimed.length === group.length) return
  const actor = context.caller.account
  for (const { account: subject } of unclaimed) {
    const family = context.get(families, subject)
    if (family === undefined) continue
    context.put(families, [subject], { ...nextEpoch(family), representatives: [] })
    for (const { account: representative } of family.representatives)
      context.emit('ended', appointmentEnded, {
        subject,
        representative,
        actor,
        voidsConsents: false,
      })
  }
}

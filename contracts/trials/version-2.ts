/** Version 2 of `trials`: each site has a share of the entries that no other site can use up. */
import { TRIAL_LIMITS, trialsCalls } from '../../primitives/calls/trials.ts'
import { call, defineContract } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { trials } from './contract.ts'
import { entry as firstEntry, nextEntry } from './site.ts'
import { siteEntries } from './tables.ts'

/**
 * Sites differ in size, so a site may pass its share until the trial is full. Entries under
 * version 1 count only towards the trial's total.
 */
const entry = call({
  args: trialsCalls.entry,
  check(context, args) {
    const found = nextEntry(context, args)
    if ('code' in found) return found
    const { entries, sites } = found.prepared.row
    const own = context.get(siteEntries, args.trial, context.caller.member) ?? 0
    const isInShare = (own + 1) * sites.length <= TRIAL_LIMITS.entriesMax
    return isInShare || entries < TRIAL_LIMITS.entriesMax ? found : refuse('TRIAL_FULL')
  },
  apply(context, args, found) {
    const { member } = context.caller
    const own = context.get(siteEntries, args.trial, member) ?? 0
    context.put(siteEntries, [args.trial, member], own + 1)
    firstEntry.apply(context, args, found)
  },
})

export const trialsV2 = defineContract({ ...trials, version: 2, calls: { ...trials.calls, entry } })

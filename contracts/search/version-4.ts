/** Version 4 of `search`: a clinician finds by name the patients who share with her (ADR 0222). */
import { NAME_LOOKUPS_PER_MEMBER, searchCalls } from '../../primitives/calls/search.ts'
import { searchEvents } from '../../primitives/calls/search.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { checkRequest, request, spentOn } from './request.ts'
import { nameSpending } from './tables.ts'
import { haveNameKeys, searchV3 } from './version-3.ts'

/**
 * Policy and the budget treat it as an ordinary lookup of an identifier. Names can be guessed, so
 * it is forbidden to systems, and an institution has fewer of these than of other lookups.
 */
const requestPatientByName = call({
  args: searchCalls.requestPatientByName,
  check(context, args) {
    if (args.kind !== 'patient') return refuse('SEARCH_INVALID')
    if (!haveNameKeys(context, args)) return refuse('INDEX_CHANGED')
    const checked = checkRequest(context, args)
    if ('code' in checked) return checked
    const lookup = checked.prepared
    const names = spentOn(lookup.dayMs, context.get(nameSpending, context.caller.member))
    const left = Math.min(lookup.left, NAME_LOOKUPS_PER_MEMBER - names)
    let { outcome } = lookup
    if (outcome === 'permit' && args.fields.length > left) outcome = 'budget-spent'
    if (context.caller.kind !== 'clinician') outcome = 'forbidden'
    return pass({ lookup: { ...lookup, outcome, left }, names })
  },
  apply(context, args, { lookup, names }) {
    request.apply(context, args, lookup)
    if (lookup.outcome === 'permit') {
      const spent = { dayMs: lookup.dayMs, terms: names + args.fields.length }
      context.put(nameSpending, [context.caller.member], spent)
    }
    context.emit('byName', searchEvents.byName, { search: context.transactionId })
  },
})

export const searchV4 = defineContract({
  ...searchV3,
  version: 4,
  calls: { ...searchV3.calls, requestPatientByName },
})

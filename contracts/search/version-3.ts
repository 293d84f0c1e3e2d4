/**
 * Version 3 of `search`: a patient's name and birth date, under a key that only an emergency may
 * use. The rows and events of the other fields keep their released shapes (ADR 0154).
 */
import { SEARCH_FIELDS } from '../../primitives/calls/policy.ts'
import { searchCalls, searchEvents } from '../../primitives/calls/search.ts'
import type { KeyDealing, SearchRequest } from '../../primitives/calls/search.ts'
import { INDEX_FIELDS, withNameKey } from '../../primitives/calls/search.ts'
import { call, defineContract } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { deal, holderProofs } from './publishing.ts'
import { request } from './request.ts'
import { indexes, nameKeys } from './tables.ts'
import { searchV2 } from './version-2.ts'

/** The dealing that the holders signed for, which may include the key of names. */
export function dealingOf(reader: Reader, member: number): KeyDealing | undefined {
  const dealing = reader.get(indexes, member)?.dealing
  return dealing && withNameKey(dealing, reader.get(nameKeys, member))
}

const hasNameKey = (dealing: KeyDealing | undefined): boolean =>
  dealing?.commitments.length === INDEX_FIELDS.length

/** Whether every institution that the search names has dealt its key of names. */
export const haveNameKeys = (reader: Reader, { targets }: SearchRequest): boolean =>
  targets.every(({ member }) => hasNameKey(dealingOf(reader, member)))

const dealWithNames = call({
  args: searchCalls.dealWithNames,
  proofs: holderProofs,
  check: (context, args) =>
    hasNameKey(args.dealing) ? deal.check(context, args) : refuse('KEY_DEALING_INVALID'),
  apply(context, args, before) {
    const { number, commitments } = args.dealing
    const dealing = { ...args.dealing, commitments: commitments.slice(0, SEARCH_FIELDS.length) }
    deal.apply(context, { ...args, dealing }, before)
    context.put(nameKeys, [context.caller.member], { number, commitments: commitments.at(-1)! })
  },
})

/** Policy and the budget treat it as an emergency's lookup of an identifier. */
const requestByName = call({
  args: searchCalls.requestByName,
  check(context, args) {
    if (args.kind !== 'emergency') return refuse('SEARCH_INVALID')
    return haveNameKeys(context, args) ? request.check(context, args) : refuse('INDEX_CHANGED')
  },
  apply(context, args, prepared) {
    request.apply(context, args, prepared)
    context.emit('byName', searchEvents.byName, { search: context.transactionId })
  },
})

export const searchV3 = defineContract({
  ...searchV2,
  version: 3,
  calls: { ...searchV2.calls, dealWithNames, requestByName },
  proofRights: [...searchV2.proofRights!, { table: nameKeys, allows: 'anyAccount' }],
})

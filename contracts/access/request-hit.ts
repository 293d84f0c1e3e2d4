/** Discloses one account's hits of a search, as a chart request that the patient sees. */
import { accessCalls } from '../../primitives/calls/access.ts'
import { WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import { foundEvent } from '../../primitives/calls/search.ts'
import { VOLUMES_PROTOCOL } from '../../primitives/protocol.ts'
import { call, pass, refuserOf, sourcesOf } from '../runtime/contract.ts'
import { disclosureOf, hitsInHandle, openSearchOf } from '../search/hits.ts'
import { capacityShown } from './authority.ts'
import { grantOf } from './chart-decision.ts'
import { HIT_CODES, VOLUME_CODES } from './codes.ts'
import { emitDecision, emitOpened } from './events.ts'
import { explain } from './explain.ts'
import type { Verdict } from './verdict.ts'

const refuse = refuserOf({ ...HIT_CODES, ...VOLUME_CODES })

/** The receipt shows this cost whatever the chart holds. */
const HIT_COST = 20_000
/** Cost units for opening one block of a handle. */
const BLOCK_COST = 60

/** A denial emits nothing: its event would name the account. */
export const requestHit = call({
  args: accessCalls.requestHit,
  fixedCost: () => HIT_COST,
  openTo: 'anonymous',
  check(context, args) {
    const sources = sourcesOf(context)
    const requester = context.caller.account
    const search = openSearchOf(sources, requester, args.search)
    const hits = search && hitsInHandle(context, search, args)
    context.compared(BLOCK_COST * args.handle.length)
    if (search === undefined || hits === undefined) return refuse('HIT_INVALID')
    const disclosure = disclosureOf(sources, requester, search, args.member, hits)
    if (disclosure === undefined) return refuse('HIT_CLOSED')
    const { authority } = disclosure
    const grant = grantOf(sources, authority, disclosure.entries)
    // A released client would take the first page for all of the hits.
    if (grant.more && sources.protocol >= VOLUMES_PROTOCOL) return refuse('HIT_OUTDATED')
    return pass({ search, subject: hits.subject, authority, grant })
  },
  apply(context, args, { search, subject, authority, grant }) {
    const { entries } = grant
    const request = context.transactionId
    const capacity = capacityShown(
      search.kind === 'emergency' ? 'emergency' : 'self',
      authority.overall,
    )
    const asked = { ...args, subject, record: WHOLE_CHART, version: 0, sections: [0] }
    const permit = { version: 0, basis: grant.bases[0]!, until: grant.untilMs }
    emitDecision(context, { ...asked, action: 'query', purpose: search.purpose }, permit)
    emitOpened(context, { capacity, localPurpose: null }, grant)
    const keys = entries.map(({ key }) => key)
    context.emit('found', foundEvent, { request, search: search.id, keys })

    const counts = new Map<Verdict, number>(entries.length === 0 ? [[authority.overall, 0]] : [])
    for (const verdict of entries.map(authority.verdictOn))
      counts.set(verdict, (counts.get(verdict) ?? 0) + 1)
    explain(context, subject, true, { capacity, policyVersion: authority.policyVersion, counts })
  },
})

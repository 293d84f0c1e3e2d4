/** The `charts` contract: packs of records, who holds their keys, and what was withdrawn or erased. */
import { chartsCalls, chartsEvents } from '../../primitives/calls/charts/charts.ts'
import { FAMILY_PROTOCOL } from '../../primitives/protocol.ts'
import { accounts } from '../identity/accounts.ts'
import { isPrivacyOfficerOf } from '../identity/officers.ts'
import { maySeeSubject } from '../identity/visibility.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import { CHARTS_CODES, refuse } from './codes.ts'
import { confirmErasure } from './confirm-erasure.ts'
import { erase, eraseAll, relabel, withdraw } from './corrections.ts'
import { endRecovery, startRecovery, voteSuccessor } from './custody.ts'
import { deal } from './dealing.ts'
import { registerPack } from './register-pack.ts'
import { auditors, erasures, successors } from './tables.ts'

/** Replaces the list of auditors to whom the details of requests are sealed. */
const setAuditors = call({
  args: chartsCalls.setAuditors,
  check(context, args) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('INSTITUTION_ONLY')
    const areOwn = args.auditors.every((id) => {
      const account = context.get(accounts, id)
      if (account?.kind === 'auditor') return account.member === member
      const { protocol, timeMs } = context.block
      return protocol >= FAMILY_PROTOCOL && isPrivacyOfficerOf(context, id, member, timeMs)
    })
    return areOwn ? pass(member) : refuse('AUDITOR_INVALID')
  },
  apply(context, args, member) {
    context.put(auditors, [member], args.auditors)
    context.emit('auditorsSet', chartsEvents.auditorsSet, { member })
  },
})

export const charts = defineContract({
  name: 'charts',
  version: 1,
  codes: CHARTS_CODES,
  calls: {
    registerPack,
    relabel,
    withdraw,
    erase,
    eraseAll,
    confirmErasure,
    deal,
    startRecovery,
    endRecovery,
    voteSuccessor,
    setAuditors,
  },
  proofRights: [
    {
      table: erasures,
      allows(reader, id, caller, nowMs) {
        const subject = reader.get(erasures, id)?.subject
        return subject !== undefined && maySeeSubject(reader, subject, caller, nowMs)
      },
    },
    // A requester must know whom to seal its details to.
    { table: auditors, allows: 'anyAccount' },
    { table: successors, allows: 'anyAccount' },
  ],
})

/** The `credentials` contract: issuers' keys, anonymous requests, and their opening. */
import { credentialsCalls, credentialsEvents } from '../../primitives/calls/credentials.ts'
import { settingsOf } from '../features/tables.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import { CREDENTIALS_CODES, refuse } from './codes.ts'
import { open, voteToOpen } from './opening.ts'
import { present } from './presenting.ts'
import { issuers } from './tables.ts'

/** A member has one key at a time, so it cannot tell holders apart by their keys. */
const publish = call({
  args: credentialsCalls.publish,
  check(context) {
    if (context.caller.kind !== 'institution') return refuse('CREDENTIAL_CALLER_INVALID')
    const isOn = settingsOf(context, 'credentials') !== undefined
    return isOn ? pass(context.caller.member) : refuse('FEATURE_OFF')
  },
  apply(context, keys, member) {
    context.put(issuers, [member], keys)
    context.emit('published', credentialsEvents.published, { member })
  },
})

export const credentials = defineContract({
  name: 'credentials',
  version: 1,
  codes: CREDENTIALS_CODES,
  calls: { publish, present, voteToOpen, open },
  proofRights: [{ table: issuers, allows: 'anyAccount' }],
})

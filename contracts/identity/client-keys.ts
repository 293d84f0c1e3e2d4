/**
 * Records that a gateway's client has a new key. The gateway holds the account's own keys, and they
 * stay the same, so without this report no trail would show that someone else may act as the client.
 */
import { encodeActivity } from '../../primitives/rows/access-alerts.ts'
import { u32Bytes } from '../../primitives/bytes.ts'
import { NEW_KEYS_MAX, newClientKeysRow } from '../../primitives/calls/client-keys.ts'
import { identityCalls, identityEvents } from '../../primitives/calls/identity.ts'
import { decode } from '../../primitives/codec.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import type { IndexedEvent, IndexRow } from '../runtime/contract.ts'
import { defineTable, idPart, type Reader } from '../runtime/table.ts'
import { accounts } from './accounts.ts'
import { IDENTITY_CODES } from './codes.ts'

const refuse = refuserOf(IDENTITY_CODES)

/** account → when its client got new keys. */
export const newClientKeys = defineTable({
  contract: 'identity',
  name: 'newClientKeys',
  number: 51,
  key: [idPart],
  value: newClientKeysRow,
})

export const reportClientKey = call({
  args: identityCalls.reportClientKey,
  check(context, { account }) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('CALLER_NOT_INSTITUTION')
    const found = context.get(accounts, account)
    if (found?.kind !== 'service') return refuse('ACCOUNT_NOT_FOUND')
    return found.member === member ? pass(undefined) : refuse('CALLER_NOT_ENROLLER')
  },
  apply(context, { account }) {
    const times = [...(context.get(newClientKeys, account) ?? []), context.block.timeMs]
    // The first stays, so that further reports cannot make an earlier read look unaffected.
    if (times.length > NEW_KEYS_MAX) times.splice(1, 1)
    context.put(newClientKeys, [account], times)
    context.emit('clientKeyReported', identityEvents.clientKeyReported, { account })
  },
})

/** The row from which the client's own institution derives its alert. */
export function clientKeyRows({ data, timeMs }: IndexedEvent, reader: Reader): IndexRow[] {
  const { account } = decode(identityEvents.clientKeyReported, data)
  const owner = u32Bytes(reader.get(accounts, account)!.member)
  const value = encodeActivity({
    act: 'new-key',
    timeMs: Number(timeMs),
    requester: account,
    subject: account,
  })
  return [{ index: 'activityByCustodian', owner, value }]
}

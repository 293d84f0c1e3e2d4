/** The call with which a member publishes where it can be reached. It came with protocol 3. */
import { membershipCalls, membershipEvents } from '../../primitives/calls/membership.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { MEMBERSHIP_CODES } from './codes.ts'
import { readRoster } from './members.ts'
import { addresses } from './tables.ts'

const refuse = refuserOf(MEMBERSHIP_CODES)

const ORIGIN = /^https:\/\/(?:[a-z0-9-]+(?:\.[a-z0-9-]+)*|\[[0-9a-f:]+\])(?::([1-9][0-9]{0,4}))?$/

/** Without `URL`, whose rules differ between versions of Node. */
export function isOrigin(text: string): boolean {
  const found = ORIGIN.exec(text)
  return found !== null && found[1] !== '443' && Number(found[1] ?? 0) <= 65_535
}

/** One DER sequence with nothing after it. Readers parse the rest. */
function isSequence(der: Uint8Array): boolean {
  const [tag, form, first = 0, second = 0] = der
  const length = form === 0x81 ? 3 + first : form === 0x82 ? 4 + 256 * first + second : -1
  return tag === 0x30 && der.length === length
}

/**
 * Two members may name the same address. Refusing the second would let one member block another's,
 * so callers ask the server whose it is.
 */
export const announce = call({
  args: membershipCalls.announce,
  check(context, { record }) {
    const { kind, member } = context.caller
    if (kind !== 'institution' || !readRoster(context).members.includes(member))
      return refuse('CALLER_NOT_MEMBER')
    if (record === null) return pass(member)
    const { v, node, portal, authorities } = record
    const isValid =
      v === 1 && [node, portal ?? node].every(isOrigin) && authorities.every(isSequence)
    return isValid ? pass(member) : refuse('ADDRESSES_INVALID')
  },
  apply(context, { record }, member) {
    context.put(addresses, [member], { record })
    context.emit('announced', membershipEvents.announced, { member })
  },
})

/** The row of a removed member stays, but does not count. */
export const isMemberPortal = (reader: Reader, origin: string): boolean =>
  readRoster(reader).members.some((each) => reader.get(addresses, each)?.record?.portal === origin)

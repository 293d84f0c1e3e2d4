/** The text in the QR code of an emergency card: the chain and the patient's accounts. */
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { clientError } from '../errors.ts'

export const CARD_ACCOUNTS_MAX = 16
const PREFIX = 'STELE1'
const ID_DIGITS = 64
const TEXT_MAX = 2_000

/** It holds no key, and gives no access by itself. */
export interface EmergencyCard {
  readonly chain: Uint8Array
  readonly accounts: readonly Uint8Array[]
}

const refuse = (rule: string): Error => clientError('CLIENT_CARD_INVALID', { details: { rule } })

function checked(card: EmergencyCard): EmergencyCard {
  const { chain, accounts } = card
  if (accounts.length === 0 || accounts.length > CARD_ACCOUNTS_MAX)
    throw refuse(`must name 1 to ${CARD_ACCOUNTS_MAX} accounts`)
  if ([chain, ...accounts].some(({ length }) => length !== 32))
    throw refuse('its ids must have 32 bytes')
  return card
}

/** `STELE1:CHAIN:ACCOUNT:…`. Upper case makes the QR code about a third smaller. */
export function emergencyCardText(card: EmergencyCard): string {
  const { chain, accounts } = checked(card)
  return [PREFIX, ...[chain, ...accounts].map(toHex)].join(':').toUpperCase()
}

/** Ignores case and white space, which scanners and typists change. Throws `CLIENT_CARD_INVALID`. */
export function parseEmergencyCard(text: string, chain: Uint8Array): EmergencyCard {
  if (text.length > TEXT_MAX) throw refuse(`must have at most ${TEXT_MAX} characters`)
  const [prefix, ...ids] = text.replaceAll(/\s/g, '').toLowerCase().split(':')
  if (prefix !== PREFIX.toLowerCase()) throw refuse(`must begin with ${PREFIX}:`)
  if (ids.length < 2 || ids.some((id) => id.length !== ID_DIGITS || /[^0-9a-f]/.test(id)))
    throw refuse(`must have a chain and accounts of ${ID_DIGITS} hex digits each`)
  const [named, ...accounts] = ids.map(fromHex)
  if (!equalBytes(named!, chain)) throw refuse('is for another network')
  return checked({ chain, accounts })
}

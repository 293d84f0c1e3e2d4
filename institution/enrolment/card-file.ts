import { clientError } from '../../client/errors.ts'
import type { Wallet } from '../../client/wallet.ts'
import { maybeFromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { domainBytes } from '../../primitives/hash.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { readInput } from '../../host/input-file.ts'
import { decodeText } from '../../host/text.ts'

const FILE_BYTES_MAX = 4 * 1024

/** What a person brings to the institution that enrols it: public keys, and the key of the tags that only the two share. */
export interface Card {
  readonly signKey: Uint8Array
  readonly sealKey: Uint8Array
  readonly tagKey: Uint8Array
  /** The account that the card became, where the wallet knew it: then nothing is enrolled again. */
  readonly account?: Uint8Array
  /** With `account`: its signature over `cardBytes`. Every member can read the account and its public keys. */
  readonly signature?: Uint8Array
}

export const cardBytes = (chain: Uint8Array, account: Uint8Array, tagKey: Uint8Array): Uint8Array => domainBytes('account-card', chain, account, tagKey)

/** The card of a relation, as text. Throws `CLIENT_WALLET_INVALID` for a relation that is not there or whose tag key was erased. */
export function cardOf(wallet: Wallet, index: number): string {
  const { signer, sealKeys } = wallet.keys(index)
  const { tagKey, account } = wallet.relations[index]!
  if (tagKey === undefined) throw clientError('CLIENT_WALLET_INVALID', { details: { field: `relations[${index}].tagKey`, rule: 'is missing: erased' } })
  const proven = account && { account: toHex(account), signature: toHex(signer.sign(cardBytes(wallet.chain, account, tagKey))) }
  return `${JSON.stringify({ signKey: toHex(ed25519KeyId(signer.publicKey)), sealKey: toHex(sealKeys.publicKey), tagKey: toHex(tagKey), ...proven })}\n`
}

/** Reads a card that `stele wallet new` or `wallet card` wrote. `CARD_INVALID` names file and rule, and no value: a card holds a tag key. */
export async function readCard(path: string): Promise<Card> {
  const refuse = (rule: string): SteleError => new SteleError({ code: 'CARD_INVALID', message: 'the file is not an enrolment card', details: { path, rule } })
  const input = await readInput(path, FILE_BYTES_MAX)
  if ('rule' in input) throw refuse(input.rule)
  const card = parse(decodeText(input.bytes))
  if (card === undefined) throw refuse('must be a JSON object')
  const part = (name: keyof Card, length: number): Uint8Array => {
    const value = card[name]
    const bytes = typeof value === 'string' ? maybeFromHex(value) : undefined
    if (bytes?.length !== length) throw refuse(`\`${name}\` must be ${length} bytes in lower-case hex`)
    return bytes
  }
  return { signKey: part('signKey', 33), sealKey: part('sealKey', 32), tagKey: part('tagKey', 32), ...(card['account'] !== undefined && { account: part('account', 32), signature: part('signature', 64) }) }
}

/** The text of a parser's error quotes what it read, so it goes nowhere. */
function parse(text: string): Record<string, unknown> | undefined {
  try {
    const value = JSON.parse(text) as unknown
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}

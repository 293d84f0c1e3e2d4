/** Encrypts the name of a recent chart under its reader's own key. */
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import type { ChartSource } from '../charts/types.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { lockBox, openBox } from '../portal/box.ts'

/** The size of a box does not tell the length of the name. */
const BLOCK_BYTES = 1024
const SPACE = 0x20
const NAME_LENGTH_MAX = 200

export interface NamedAccounts {
  readonly name: string
  readonly birthDate: string
  readonly accounts: readonly { readonly subject: Uint8Array; readonly source: ChartSource }[]
}

interface Content extends Omit<NamedAccounts, 'accounts'> {
  readonly accounts: readonly { readonly subject: string; readonly source: ChartSource }[]
}

function keyOf(client: Client, { account }: SignedOptions): Uint8Array {
  const { sealKeys } = client.signer(account)
  if (sealKeys === undefined)
    throw clientError('CLIENT_NO_ACCOUNT', { details: { rule: 'the account must have sealKeys' } })
  return hmacSha256(sealKeys.secretKey, utf8Bytes('stele recent charts v1'))
}

export function sealName(
  client: Client,
  { name, birthDate, accounts }: NamedAccounts,
  options: SignedOptions,
): Promise<string> {
  const json = utf8Bytes(
    JSON.stringify({
      name: name.slice(0, NAME_LENGTH_MAX),
      birthDate: birthDate.slice(0, NAME_LENGTH_MAX),
      accounts: accounts.map(({ subject, source }) => ({ subject: toHex(subject), source })),
    } satisfies Content),
  )
  const padded = new Uint8Array(Math.ceil(json.length / BLOCK_BYTES) * BLOCK_BYTES).fill(SPACE)
  padded.set(json)
  return lockBox(keyOf(client, options), padded)
}

/** Undefined if the box was altered, or sealed before the reader changed her keys. */
export async function openName(
  client: Client,
  box: string,
  options: SignedOptions,
): Promise<NamedAccounts | undefined> {
  const json = await openBox(keyOf(client, options), box)
  if (json === undefined) return undefined
  const content = JSON.parse(new TextDecoder().decode(json)) as Content
  const accounts = content.accounts.map((each) => ({ ...each, subject: fromHex(each.subject) }))
  return { ...content, accounts }
}

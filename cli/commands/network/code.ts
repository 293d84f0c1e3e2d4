/** The invitation code: where to meet, whom to expect, and a secret that expires. */
import { randomBytes } from 'node:crypto'
import { concatBytes, equalBytes, u32Bytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { boolean, fixedBytes, struct, text, u32, type Infer } from '../../../primitives/codec.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { joinError } from './errors.ts'

export const HOST = /^[a-z0-9.:-]{1,253}$/
/** Crockford's base 32. */
const ALPHABET = '0123456789abcdefghjkmnpqrstvwxyz'
const CHECK_BYTES = 4

export const codeSchema = struct({
  /** If so, the address is the inviter's. Otherwise it is the newcomer's. */
  isFounding: boolean,
  host: text({ max: 253, pattern: HOST }),
  port: u32,
  pin: fixedBytes(16),
  secret: fixedBytes(16),
  /** Unix time in seconds. */
  expires: u32,
})
export type Code = Infer<typeof codeSchema>
export type MeetingPoint = Pick<Code, 'isFounding' | 'host' | 'port'>

export const pinOf = (operatorKey: Uint8Array): Uint8Array => sha256(operatorKey).slice(0, 16)
export const hasExpired = (code: Code): boolean => Date.now() > code.expires * 1000
const checksum = (body: Uint8Array): Uint8Array => sha256(body).slice(0, CHECK_BYTES)

export const newCode = (place: MeetingPoint, operatorKey: Uint8Array, hours: number): Code => ({
  ...place,
  pin: pinOf(operatorKey),
  secret: new Uint8Array(randomBytes(16)),
  expires: Math.floor(Date.now() / 1000) + hours * 3600,
})

const bitsOf = (values: readonly number[], width: number): string =>
  values.map((value) => value.toString(2).padStart(width, '0')).join('')

/** Packed by hand, since the codec's field names would make the code half as long again. */
export function formatCode({ isFounding, port, expires, pin, secret, host }: Code): string {
  const head = Uint8Array.of(Number(isFounding), port >> 8, port)
  const body = concatBytes(head, u32Bytes(expires), pin, secret, utf8Bytes(host))
  const digits = bitsOf([...concatBytes(body, checksum(body))], 8).match(/.{1,5}/g)!
  const letters = digits.map((bits) => ALPHABET[parseInt(bits.padEnd(5, '0'), 2)]).join('')
  return ['stele', ...letters.match(/.{1,10}/g)!].join('-')
}

/** Ignores what mail programs add or change: case, line breaks, quote marks, dashes and ligatures. */
export function parseCode(pasted: string): Code {
  const bare = pasted
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]/g, '')
  // The alphabet has no "l", so the prefix cannot occur inside a code.
  const letters = bare.split('stele').at(-1)!.replaceAll('o', '0').replaceAll(/[il]/g, '1')
  const digits = [...letters].map((letter) => ALPHABET.indexOf(letter))
  const bytes = Uint8Array.from(bitsOf(digits, 5).match(/.{8}/g) ?? [], (bits) => parseInt(bits, 2))
  const body = bytes.slice(0, -CHECK_BYTES)
  if (digits.includes(-1) || !equalBytes(checksum(body), bytes.slice(-CHECK_BYTES)))
    throw joinError('JOIN_CODE_INVALID', 'the code is incomplete or has a wrong character')
  const view = Buffer.from(body)
  const host = view.toString('latin1', 39)
  if (!HOST.test(host) || body[0]! > 1)
    throw joinError('JOIN_CODE_INVALID', 'the code comes from another version of Stele')
  const pin = body.slice(7, 23)
  const secret = body.slice(23, 39)
  return {
    isFounding: body[0] === 1,
    host,
    port: view.readUInt16BE(1),
    pin,
    secret,
    expires: view.readUInt32BE(3),
  }
}

/** The first 96 bits of a hash, in groups that two people can compare by telephone. */
import { InvalidArgumentError } from 'commander'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'

export const shortFingerprint = (hex: string): string => hex.slice(0, 24).match(/.{4}/g)!.join('-')

/** A newcomer's card names no network, so voters compare this too. */
export const networkFingerprint = (chain: Uint8Array): string => shortFingerprint(toHex(chain))

export function typedFingerprint(typed: string): string {
  const hex = typed.toLowerCase().replaceAll(/[\s\p{Pd}]/gu, '')
  if (/^[0-9a-f]{24}$/.test(hex)) return shortFingerprint(hex)
  throw new InvalidArgumentError('Expected six groups of four hex digits.')
}

export function mustMatch(given: string, found: string): void {
  if (given === found) return
  throw new SteleError({
    code: 'JOIN_MISMATCH',
    message: 'the fingerprints differ',
    details: { given, found },
  })
}

/** The first 96 bits of a hash, in groups that two people can compare by telephone. */
import { InvalidArgumentError } from 'commander'
import { SteleError } from '../../primitives/error.ts'

export const shortFingerprint = (hex: string): string => hex.slice(0, 24).match(/.{4}/g)!.join('-')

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

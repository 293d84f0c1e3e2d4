/** Recovery codes: 130 random bits and two check characters, in Crockford's base 32. */

const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'
const RANDOM_CHARACTERS = 26
/** A prime, so the check finds every wrong character and every swap of two random ones. */
const MODULUS = 1021

function withCheck(digits: readonly number[]): string {
  const check = digits.reduce((sum, digit) => (sum * 35 + digit) % MODULUS, 0)
  const text = [...digits, check >> 5, check & 31].map((digit) => ALPHABET[digit]).join('')
  return text.match(/.{4}/g)!.join('-')
}

/** Seven groups of four characters. */
export const newRecoveryCode = (): string =>
  withCheck([...crypto.getRandomValues(new Uint8Array(RANDOM_CHARACTERS))].map((byte) => byte & 31))

/**
 * The code as it was issued, or undefined after a typo. Case, spaces and dashes do not matter, O
 * counts as 0, and I and L count as 1.
 */
export function parseRecoveryCode(typed: string): string | undefined {
  const text = typed
    .toUpperCase()
    .replaceAll(/[\s\p{Pd}]/gu, '')
    .replaceAll('O', '0')
    .replaceAll(/[IL]/g, '1')
  const digits = [...text].map((character) => ALPHABET.indexOf(character))
  if (digits.length !== RANDOM_CHARACTERS + 2 || digits.includes(-1)) return undefined
  const code = withCheck(digits.slice(0, RANDOM_CHARACTERS))
  return code.replaceAll('-', '') === text ? code : undefined
}

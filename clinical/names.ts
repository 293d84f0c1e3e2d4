/**
 * The one spelling in which people's names are compared. The custodian's index and tombstones are
 * stored in it, so a change needs a migration.
 */

/** Letters that Unicode does not split into a base letter and an accent. */
const PLAIN_LETTERS: Readonly<Record<string, string>> = {
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  þ: 'th',
  ı: 'i',
  ς: 'σ',
}

function foldWithout(signs: RegExp, name: string): string {
  return name
    .normalize('NFKD')
    .toLowerCase()
    .replaceAll(signs, '')
    .replaceAll(/\P{ASCII}/gu, (letter) => PLAIN_LETTERS[letter] ?? letter)
    .replaceAll(/(?<=[aou])e/g, '')
}

/** Lower case without accents or apostrophes. Müller, Mueller and Muller become one spelling. */
export const fold = (name: string): string => foldWithout(/[\p{M}'’ʼ]/gu, name)

export const wordsOf = (name: string): string[] => fold(name).match(/[\p{L}\p{N}]+/gu) ?? []

/**
 * Splits a name into words for telling two people apart. Unlike `wordsOf`, it keeps the marks that
 * are not accents, such as Hindi's vowels.
 */
export const strictWordsOf = (name: string): string[] =>
  foldWithout(/[\u0300-\u036f'’ʼ]/g, name).match(/[\p{L}\p{M}\p{N}]+/gu) ?? []

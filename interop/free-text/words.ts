/** Splits text into words, and gives each word one spelling for look-ups. */

export const wordsIn = (text: string): string[] => text.match(/[\p{L}\p{M}\p{N}]+/gu) ?? []

/** The word in lower case and without accents. */
export const wordKey = (word: string): string =>
  word
    .toLowerCase()
    .normalize('NFD')
    .replaceAll(/[\u0300-\u036f]/g, '')

export const wordSet = (text: string): ReadonlySet<string> => new Set(wordsIn(text).map(wordKey))

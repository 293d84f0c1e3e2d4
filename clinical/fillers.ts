/**
 * Recognises filler codes and names: those that a sender writes when it has none, or that stand for
 * a whole class. Two records that share one need not be about the same thing.
 */

/** "Unknown", "other", "allergy to drug", "transfer-degraded entry", a class of ATC and the like. */
const VAGUE_CODES = `unk unknown oth other (?:lab)?misc(?:ellaneous|lab)? none n/?a free.?text
  send.?out uncoded unlisted nf non.?formulary 0+ 9{3,} R69 799[.]9 19146-0 84999 J3490
  261665006 74964007 416098002 419199007 414285001 419511003
  64572001 410942007 105590001 418038007 420134006 609328004 59037007 62014003
  196411000000103 196421000000109 196461000000101 196471000000108`.replaceAll(/\s+/g, '|')
/** Matches `system|code` for a null flavor, an ATC code shorter than a drug's, or one of the above. */
const VAGUE = new RegExp(String.raw`NullFlavor|data-absent|atc\|.{0,6}$|\|(?:${VAGUE_CODES})$`, 'i')

export const isFiller = (system: string, code: string): boolean => VAGUE.test(`${system}|${code}`)

const VAGUE_NAME =
  /^(?:other|unknown|misc(?:ellaneous)?(?: tests?)?|drug|food|substance|see (?:comment|note)s?|)$/i

export const isFillerName = (name: string): boolean => VAGUE_NAME.test(name)

/**
 * Compares the names of organisms, which laboratories abbreviate, and send along with a count or a
 * remark. The lists are model-labelled.
 */

/** Words that say how much has grown, or how sure the laboratory is, and not what it is. */
const NO_PART_OF_NAME =
  /^(?:cfu|col|colony|colonies|per|ml|greater|less|more|than|to|of|growth|heavy|moderate|light|scanty?|few|rare|many|isolated?|organism|presumptive|probable|confirmed|spp?|species|from|in|both|bottles?|sets?)$/
/** A genus, or its initial or short form. */
const GENUS =
  /^(?:[a-z]|staph|strep|kleb|[a-z]{2,}(?:us|bacter|um|oides|monas|ella|ia|ida|myces|ea|vibrio|plasma)|vibrio)$/
const EPITHET = /^[a-z]{2,}(?:us|um|is|ae|a|i|[ae]ns|es|ile|are|ose)$/
/** Words that end as Latin ones do. */
const NO_LATIN =
  /^(?:species|colonies|bottles|isolates|cultures|plates|types|cocci|bacilli|bacteria|bactera?emia|flora|plus|versus|numerous|previous|this|via|multi|are)$/
/** Words before a species, and words after it, by which it is not what was found. */
const DENIAL_BEFORE =
  /\b(?:no|not|non(?!.?(?:mucoid|lactose|ha?emolytic))|negative for|other than|rule|r\/o|previous\w*|former\w*|instead|was)\b/
const DENIAL_AFTER =
  /^[^,(]*\b(?:not (?:isolated|detected|found|seen|recovered|confirmed|present)|ruled out|excluded|absent)/
/** Each pattern finds words that tell two strains of a species apart. */
const STRAIN_MARKS: readonly RegExp[] = [
  /\bm([rs])sa\b|(?:methicillin|oxacillin)\W+([rs])/,
  /\bv([rs])e\b|vancomycin\W+([rs])/,
  /\b(non\W?)?mucoid/,
  /\b(no[nt]\W?)?esbl(?:\W+(neg))?/,
  /\b(?:sero(?:var|type|group)|subsp\w*|ssp|group)\W+(\w+)/,
  /\b(?:strain|morpho\w+|(?:bio)?type)\W+(\w+)/,
]

function partsOf(name: string): string[] {
  const words = name.toLowerCase().match(/[\p{L}\d]+/gu) ?? []
  const parts = words.filter((each) => /^\p{L}/u.test(each) && !NO_PART_OF_NAME.test(each))
  // A name that is only a number, such as a code without its text, is compared as it is.
  return parts.length > 0 ? parts : words
}

const isOneGenus = (a = '', b = ''): boolean => a.startsWith(b) || b.startsWith(a)

/** Finds the genus and epithet in a name. Undefined unless it affirms exactly one species. */
function speciesIn(name: string): readonly [genus: string, epithet: string] | undefined {
  const lower = name.toLowerCase()
  const pairs = [
    ...lower.matchAll(/\b([a-z]+)(?=\.? ?\b([a-z]+)\b(\s*(?:\/|or )\s*[a-z])?)/g),
  ].filter(
    ([, genus, epithet]) =>
      GENUS.test(genus!) &&
      EPITHET.test(epithet!) &&
      !/coccus$|bacillus$|ella$/.test(epithet!) &&
      ![genus!, epithet!].some((each) => NO_LATIN.test(each)),
  )
  const [first] = pairs
  const found = first ?? /\bm[rs]sa\b/.exec(lower)
  if (!found || pairs.some(([, , epithet, choice]) => choice || epithet !== first![2]))
    return undefined
  const isDenied =
    DENIAL_BEFORE.test(lower.slice(0, found.index)) || DENIAL_AFTER.test(lower.slice(found.index))
  if (isDenied) return undefined
  return first ? [first[1]!, first[2]!] : ['staphylococcus', 'aureus']
}

/** Whether both names describe a strain, and do so differently, as "MSSA" and "MRSA" do. */
const areOtherStrains = (a: string, b: string): boolean =>
  STRAIN_MARKS.some((mark) => {
    const [one, other] = [a, b].map((name) => mark.exec(name.toLowerCase())?.slice(1).join(''))
    return one !== undefined && other !== undefined && one !== other
  })

function isSameSpecies(a: string, b: string): boolean {
  const [one, other] = [a, b].map(speciesIn)
  if (!one || !other || areOtherStrains(a, b)) return false
  return one[1] === other[1] && isOneGenus(one[0], other[0])
}

/** Whether two names state one species, or differ only in an amount or in the short form of a genus. */
export function isSameOrganism(a: string, b: string): boolean {
  const [genus, ...rest] = partsOf(a)
  const [otherGenus, ...otherRest] = partsOf(b)
  if (rest.join() !== otherRest.join()) return isSameSpecies(a, b)
  return rest.length > 0 ? isOneGenus(genus, otherGenus) : genus === otherGenus
}

/** Whether they are the same, or one name only says more than the other, as a species does of its genus. */
export function mayBeSameOrganism(a: string, b: string): boolean {
  const [shorter, longer] = [partsOf(a), partsOf(b)].sort((x, y) => x.length - y.length)
  const [genus, ...rest] = shorter!
  if (genus === undefined) return false
  const hasGenus = longer!.includes(genus) || isOneGenus(genus, longer![0])
  return (hasGenus && rest.every((each) => longer!.includes(each))) || isSameSpecies(a, b)
}

// Finds the values that the product's source can give in the same place, such as the states of a
// recovery. It reads the text, because parsing every source file would take several seconds.

const WORD = /'([A-Za-z][\w-]+)'/g
/** A union type, a list, or the two branches of a condition. */
const ALTERNATIVES = /'[\w-]+'(?:\)?\s*[|,:]\s*(?:Type\.Literal\()?'[\w-]+')+/g
/** A property whose value is a word, a union of words, or a condition that chooses a word. */
const PROPERTY = /(\w+)\??: (?:[^\n,:?']+\? )?('[\w-]+'(?: [|:] '[\w-]+')*)/g
/** An error code or a result code, quoted or as the key of a table. */
const CODE = /(?<=')[A-Z]+(?:_[A-Z\d]+)+(?=')|(?<=^ +)[A-Z]+(?:_[A-Z\d]+)+(?=:)/gm

const wordsOf = (text) => [...text.matchAll(WORD)].map(([, word]) => word)

/**
 * Returns a function that lists the values which contain `value` and can stand in its place. Two
 * values can stand in the same place if the source lists them as alternatives, if it gives both to
 * properties named `key`, or if both are codes.
 */
export function longerValuesIn(sources) {
  const text = sources.join('\n')
  const alternatives = (text.match(ALTERNATIVES) ?? []).map((list) => new Set(wordsOf(list)))
  const properties = Map.groupBy(text.matchAll(PROPERTY), ([, key]) => key)
  const codes = new Set(text.match(CODE))

  function find(value, key) {
    const given = new Set(properties.get(key)?.flatMap(([, , words]) => wordsOf(words)))
    const places = [...alternatives, given, codes].filter((place) => place.has(value))
    const values = new Set(places.flatMap((place) => [...place]))
    return [...values].filter((other) => other !== value && other.includes(value))
  }

  const found = new Map()
  return (value, key) => {
    const name = `${key}: ${value}`
    if (!found.has(name)) found.set(name, find(value, key))
    return found.get(name)
  }
}

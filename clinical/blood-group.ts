/** Reads a blood group, from its SNOMED CT code or from text such as `A Pos`. */
import { lookUp, textsAt, type Json } from './json.ts'
import { codesOf, conceptWords } from './values.ts'
import { codes } from './words/phrases.ts'

/** The LOINC codes of ABO and Rh together, ABO alone, and Rh alone. */
const TESTS = ['882-1', '883-9', '10331-7']
/** A name that has no words but those of a blood group test. */
const NAME = /^(?:abo|rh(?:esus)?|blood|group|typ(?:e|ing)|factor|and|d|\W)+$/i
const FINDINGS = codes(`112144000 A, 112149005 B, 165743006 AB, 58460004 O, 278149003 A+,
  278152006 A-, 278150003 B+, 278153001 B-, 278151004 AB+, 278154007 AB-, 278147001 O+,
  278148006 O-, 165747007 +, 165746003 -, 10828004 +, 260385009 -`)
/** The words and signs that are dropped from a result before `GROUP` reads it. */
const FILLER = /blood|group|type|finding|rhesus|rh ?\(?d?\)?|[\s(),]/g
/** Captures the ABO group, a positive Rh and a negative Rh. It also matches an empty text. */
const GROUP = /^(ab|a|b|o|0)?(?:(\+|\+ve|pos|positiv[eo])|(-|−|-ve|neg|negativ[eo]))?$/

/** Reads the ABO group and Rh factor of an Observation. Any other test gives an empty object. */
export function bloodGroup({ code, valueCodeableConcept: value, valueString }: Json): {
  abo?: string
  rh?: string
} {
  if (!value && !valueString) return {}
  const name = conceptWords(code)
  const isNamed = NAME.test(name) && /abo|rh|blood (?:group|typ)/i.test(name)
  if (!isNamed && !codesOf(code).some((each) => TESTS.includes(each))) return {}
  const texts = [
    ...codesOf(value).flatMap((each) => lookUp(FINDINGS, each) ?? []),
    conceptWords(value ?? valueString),
    ...textsAt(value, 'coding.display'),
  ]
  const matches = texts.map((each) => GROUP.exec(each.toLowerCase().replace(FILLER, '')))
  const firstNonEmpty = matches.find((match) => match !== null && match[0] !== '')
  const [, abo, plus, minus] = firstNonEmpty ?? []
  const group: { abo?: string; rh?: string } = {}
  if (abo) group.abo = abo.replace('0', 'o').toUpperCase()
  if (plus || minus) group.rh = plus ? 'positive' : 'negative'
  return group
}

/** Maps a patient's race, ethnicity, language and family doctor. */
import { groupExtension, type StatedGroup } from '../us-core.ts'
import type { Chart } from './chart.ts'
import { numberedClinician } from './datatypes.ts'
import { table, type Element } from './json.ts'
import { named, type Value } from './message.ts'

/** From HL7 table 0189 to the CDC's codes. */
const ethnicGroup = table({ '2135-2': 'H', '2186-5': 'N' })
const LANGUAGE_NAMES = new Intl.DisplayNames('en', { type: 'language', fallback: 'none' })

export function mapDemographics({ pid, segments, facility }: Chart): Element {
  const [pd1] = named(segments, 'PD1')
  const doctors = pd1?.all(4).map((xcn) => numberedClinician(xcn, facility)) ?? []
  return {
    extension: [
      groupExtension('race', pid.all(10).map(readGroup)),
      groupExtension('ethnicity', pid.all(22).map(readEthnicity)),
    ],
    communication: pid.all(15).map((each) => ({ language: readLanguage(each) })),
    generalPractitioner: doctors,
  }
}

/** Reads a race or an ethnic group. The CDC's code may be the translation of a local one. */
function readGroup(cwe: Value): StatedGroup {
  const code = [cwe(1), cwe(4)].find((each) => /^\d{4}-\d$/.test(each)) ?? cwe(1)
  return { code, text: cwe.whole(2) || cwe.whole(5) }
}

/**
 * Reads an ethnic group, and translates HL7's letters. The NHS uses H and N for other groups, so a
 * letter needs its table or its words.
 */
function readEthnicity(cwe: Value): StatedGroup {
  const { code, text = '' } = readGroup(cwe)
  const isStandard = cwe(3) === 'HL70189' || /hispanic/i.test(text)
  return { code: (isStandard ? ethnicGroup(cwe(1)) : undefined) ?? code, text }
}

/**
 * Maps a language to BCP 47, or else to text. A local code can look like ISO's, as `SO` for Somali
 * or Sotho, so any words must agree with it.
 */
function readLanguage(cwe: Value): Element {
  const words = cwe.whole(2)
  const asText = { text: words || cwe.whole(1) }
  if (!/^[a-z]{2,3}(?:-[a-z]{2})?$/i.test(cwe(1))) return asText
  const { language, baseName: code } = new Intl.Locale(cwe(1))
  // Words such as "UNK" and "OTH" would pass for rare languages, which have no two-letter code.
  if (language?.length !== 2) return asText
  const name = LANGUAGE_NAMES.of(language)
  if (name === undefined) return asText
  const agrees = !words || /639/.test(cwe(3)) || words.toLowerCase().includes(name.toLowerCase())
  return agrees ? { coding: [{ system: 'urn:ietf:bcp:47', code }], text: words || name } : asText
}

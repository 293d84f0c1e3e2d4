/** Says of each visit what kind it was, and what it was for. */
import { hasFlag, ownTitle } from '../../clinical/facts.ts'
import { collectFlags } from '../../clinical/flags.ts'
import { compare, distinct, joined, textAt, valuesAt } from '../../clinical/json.ts'
import { containedIn } from '../../clinical/links.ts'
import { displayName, firstOfEach, flagWords } from '../../clinical/summary/lines.ts'
import { isVoid } from '../../clinical/summary/stated.ts'
import { acuityRank, EXTERNAL_CAUSE, PRINCIPAL } from '../../clinical/terminology/acuity.ts'
import { extractTerms, isAbout } from '../../clinical/terminology/topics.ts'
import { conceptOrCode, conceptWords, instantOf } from '../../clinical/values.ts'
import { visitKind } from '../../clinical/visit-kind.ts'
import { text } from '../../clinical/words/words.ts'
import type { Item } from './items.ts'

export interface VisitWords {
  /** Its kind, if its title does not say that, and its service. */
  readonly setting: string
  /** Its main diagnosis, or else some of its diagnoses. */
  readonly diagnosis: string
  readonly reason: string
}

const NAMED_MAX = 2

const isOfType = ({ json }: Item, type: string): boolean => json?.['resourceType'] === type

/** A sensitive diagnosis is named only on a visit that is marked as sensitive too. */
const mayName = (visit: Item, diagnosis: Item): boolean =>
  !hasFlag(diagnosis, 'closed') || hasFlag(visit, 'closed')

/** A diagnosis's name, with any doubt about it. */
function nameWithDoubt(diagnosis: Item): string {
  const doubts = diagnosis.flags.filter(({ code }) =>
    /^(?:provisional|unconfirmed|differential)$/.test(code),
  )
  return doubts.length > 0
    ? `${displayName(diagnosis)} (${flagWords(doubts)})`
    : displayName(diagnosis)
}

/** The Conditions that references cite, if the reader has them. A reference's own display is not used. */
function citedDiagnoses(visit: Item, references: readonly unknown[]): Item[] {
  const cited = references.flatMap((reference): Item[] | Item => {
    const json = containedIn(visit.json, reference)
    if (json === undefined) return visit.resolve(reference) ?? []
    const flags = collectFlags(json, false, { nowMs: visit.ms })
    return {
      ...visit,
      json,
      concept: json['code'],
      title: ownTitle(json) || conceptOrCode(json['code']),
      flags,
    }
  })
  return cited.filter((each) => isOfType(each, 'Condition') && !isVoid(each))
}

/** The diagnosis that the sender calls the main one. That of the admission counts last. */
function findMain(visit: Item, diagnoses: readonly Item[]): Item | undefined {
  const roleOf = (entry: unknown): string => textAt(entry, 'use.coding.code')
  const isMain = (entry: unknown): boolean =>
    !/^(?:CM|CC|pre-op)$/.test(roleOf(entry)) &&
    (valuesAt(entry, 'rank')[0] === 1 || isAbout(PRINCIPAL, extractTerms(valuesAt(entry, 'use'))))
  const entries = valuesAt(visit.json, 'diagnosis')
    .filter(isMain)
    .sort((a, b) => compare(roleOf(a) === 'AD', roleOf(b) === 'AD'))
  const [ranked] = citedDiagnoses(visit, valuesAt(entries, 'condition'))
  // A feed may name a new principal diagnosis without a word on the former one.
  const sentMs = ({ json }: Item): number => instantOf(textAt(json, 'meta.lastUpdated'))
  const [principal] = diagnoses
    .filter(({ json }) => isAbout(PRINCIPAL, extractTerms(json!['category'])))
    .sort(
      (a, b) =>
        compare(hasFlag(a, 'provisional'), hasFlag(b, 'provisional')) ||
        compare(sentMs(b), sentMs(a)),
    )
  return ranked ?? principal
}

/** Names the main diagnosis. Where the sender ranks none, it names the most acute and counts all. */
function describeDiagnoses(visit: Item, own: readonly Item[]): string {
  const all = [...citedDiagnoses(visit, valuesAt(visit.json, 'diagnosis.condition')), ...own]
  const main = findMain(visit, all)
  if (main && mayName(visit, main)) return text.lists.mainDiagnosis(nameWithDoubt(main))
  const nameable = all.filter((each) => mayName(visit, each))
  const illnesses = nameable.filter(
    ({ concept }) => !isAbout(EXTERNAL_CAUSE, extractTerms(concept)),
  )
  const names = firstOfEach(illnesses.length > 0 ? illnesses : nameable, displayName)
    .map((each) => ({ name: nameWithDoubt(each), rank: acuityRank(extractTerms(each.concept)) }))
    .sort((a, b) => a.rank - b.rank || compare(a.name, b.name))
    .slice(0, NAMED_MAX)
    .map(({ name }) => name)
  if (names.length === 0) return ''
  const count = distinct(all.map(displayName)).length
  if (count > names.length) return text.lists.someDiagnoses(names.join('; '), count)
  return text.lists.diagnoses(names.join('; '), count)
}

function describeReason(visit: Item): string {
  const cited = citedDiagnoses(visit, valuesAt(visit.json, 'reasonReference'))
  const reasons = distinct([
    ...valuesAt(visit.json, 'reasonCode').map(conceptOrCode),
    ...cited.filter((each) => mayName(visit, each)).map(nameWithDoubt),
  ])
  return reasons.length > 0 ? text.lists.visitReason(reasons.join('; ')) : ''
}

function describeSetting({ json = {}, title }: Item): string {
  const kind = visitKind(json)
  const [service] = valuesAt(json, 'serviceType')
  const name = conceptWords(service) || textAt(service, 'coding.code')
  return joined([kind === title ? '' : kind, name ? text.lists.service(name) : ''], ' · ')
}

/** Returns a function that describes a visit, by the diagnoses among `items`. */
export function visitWordsOf(items: readonly Item[]): (visit: Item) => VisitWords {
  const diagnoses = items.filter((each) => isOfType(each, 'Condition') && !isVoid(each))
  const byVisit = Map.groupBy(diagnoses, (each) => each.resolve(each.json!['encounter'])?.key)
  return (visit) => ({
    setting: describeSetting(visit),
    diagnosis: describeDiagnoses(visit, byVisit.get(visit.key) ?? []),
    reason: describeReason(visit),
  })
}

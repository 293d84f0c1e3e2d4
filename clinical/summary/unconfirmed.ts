/** Tells of the results that were withdrawn from a culture because its organism got another name. */
import type { RecordFacts } from '../facts.ts'
import { distinct, textAt } from '../json.ts'
import { ANTIMICROBIAL, susceptibilityCategoryOf } from '../microbiology.ts'
import { isOfFormerOrganism } from '../observation.ts'
import { isSameOrganism } from '../same-organism.ts'
import { outerGroupOf, subIdOf } from '../sub-id.ts'
import { text } from '../words/words.ts'
import { isVoid, type ResultTree } from './family.ts'
import { indexByContext, sharedContexts, type Isolate } from './isolates.ts'

/** A test that shows a resistance when it is positive. */
const MECHANISM = /ESBL|lactamase|carbapenemase|\b(?:mec[AC]|van[AB]|KPC|NDM|PBP2a?)\b|resist/i

const formerNameOf = ({ json }: RecordFacts): string => textAt(json, 'derivedFrom.display')

/** Names a result's drug, which may be the value of another line with its OBX-4. */
function drugOf(line: RecordFacts, lines: readonly RecordFacts[]): string {
  if (ANTIMICROBIAL.test(line.title)) return line.title.replace(/ \[Susceptibility\].*$/, '')
  const drugs = lines.filter(
    ({ json, value }) => subIdOf(json) === subIdOf(line.json) && ANTIMICROBIAL.test(value),
  )
  return drugs.length === 1 ? drugs[0]!.value : line.title
}

function showsResistance({ json, title, value }: RecordFacts): boolean {
  const category = susceptibilityCategoryOf(json!)
  if (category) return category === 'R' || category === 'NS'
  return MECHANISM.test(title) && /^(?:pos|detected|present|\+)/i.test(value)
}

/**
 * Finds the isolates that may have taken a withdrawn result's place: those of its report, specimen,
 * order or time, and among these the one with its OBX-4. There are none if its own organism has that
 * result again, as after a renumbering.
 */
function findSuccessors(
  line: RecordFacts,
  byContext: ReadonlyMap<unknown, Isolate[]>,
  named: readonly Isolate[],
  family: ResultTree,
): Isolate[] {
  const closest = sharedContexts(line, family).find((context) => byContext.has(context))
  const near =
    byContext.get(closest) ??
    named.filter(({ organism }) => organism!.source === line.source && organism!.date === line.date)
  const isRestated = near.some(
    ({ name, susceptibilities, details }) =>
      isSameOrganism(name, formerNameOf(line)) &&
      [...susceptibilities, ...details].some((each) => !isVoid(each) && each.title === line.title),
  )
  if (isRestated) return []
  const groupOf = ({ json }: RecordFacts): string => outerGroupOf(subIdOf(json))
  const inPlace = near.filter(({ organism }) => groupOf(organism!) === groupOf(line))
  return inPlace.length > 0 ? inPlace : near
}

/** Builds the remarks of each isolate whose organism has had another name. */
export function findUnconfirmed(
  isolates: readonly Isolate[],
  family: ResultTree,
): Map<Isolate, string[]> {
  const withdrawn = family.results.filter((each) => isVoid(each) && isOfFormerOrganism(each.json!))
  if (withdrawn.length === 0) return new Map()
  const named = isolates.filter(({ organism }) => organism && !isVoid(organism))
  const byContext = indexByContext(named, family)
  const pairs = withdrawn.flatMap((line) =>
    findSuccessors(line, byContext, named, family).map((isolate) => ({ isolate, line })),
  )
  const remarksOn = (lines: readonly RecordFacts[]): string[] =>
    [...Map.groupBy(lines, formerNameOf)].map(([name, own]) => {
      const resistances = own.filter(showsResistance).map((each) => drugOf(each, own))
      return text.results.unconfirmed(name, distinct(resistances).sort())
    })
  return new Map(
    [...Map.groupBy(pairs, ({ isolate }) => isolate)].map(([isolate, own]) => [
      isolate,
      remarksOn(own.map(({ line }) => line)),
    ]),
  )
}

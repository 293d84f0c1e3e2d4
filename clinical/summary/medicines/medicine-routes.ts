/** Tells whether two records of one drug are taken in the same way, as a tablet and an infusion are not. */
import type { RecordFacts } from '../../facts.ts'
import { dosagesOf } from '../../course.ts'
import { textsAt } from '../../json.ts'
import { ingredientsIn } from '../../terminology/drugs.ts'
import { routeWords } from './same-medicines.ts'

/** The first that fits counts, so "PO/IV" is not surely by mouth. */
const ROUTES = {
  vein: /\b(?:iv|ivpb|ivp|ivpca|intravenous(?:ly)?|infus\w+|drip|premix|47625008|c38276)\b/i,
  needle:
    /\b(?:im|sc|sq|subq|subcut\w*|intramuscular\w*|inj|inject\w*|syringe|vial|pen|78421000|34206005|c28161|c38299)\b/i,
  patch: /\b(?:td|patch(?:es)?|transdermal|45890007|c38305)\b/i,
  rectum: /\b(?:pr|rectal(?:ly)?|suppositor\w+|37161004|c38295)\b/i,
  mouth: /\b(?:po|oral(?:ly)?|by mouth|tab(?:let)?s?|cap(?:sule)?s?|26643006|c38288)\b/i,
}
type Route = keyof typeof ROUTES

/** Drugs that are injected at home, so that a name alone means an injection. */
const INJECTED = /^insulin|parin|^(?:lira|dula)glutide|tirzepatide|poetin|grastim|mab$|^epinephrine/

const routeIn = (words: string): Route | undefined =>
  (Object.keys(ROUTES) as Route[]).find((route) => ROUTES[route].test(words))

/** The route that a record states: in its dosage, or else in its name or its instruction. */
export const statedRoute = (one: RecordFacts): Route | undefined =>
  routeIn(routeWords(one)) ??
  routeIn(one.title) ??
  routeIn(textsAt(dosagesOf(one.json!), 'text').join(' '))

/** The route that a record states, or else the one by which its drug is usually taken at home. */
export function likelyRoute(one: RecordFacts): Route {
  const isInjected = (): boolean => ingredientsIn(one.title).some((each) => INJECTED.test(each))
  return statedRoute(one) ?? (isInjected() ? 'needle' : 'mouth')
}

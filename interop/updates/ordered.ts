/** Tells whether two records with one order number name the same drug or test. */
import { isFiller } from '../../clinical/fillers.ts'
import { textAt, valuesAt } from '../../clinical/json.ts'
import { drugOf, ingredientsIn, withoutStrength } from '../../clinical/terminology/drugs.ts'
import { codeOf, conceptOf, isEqual, typeOf } from './elements.ts'
import { mayDifferByName, nameKey } from './names.ts'
import type { Resource } from './view.ts'

/** It is `unclear` if one names nothing, or if each has a code and a name of its own. */
type Likeness = 'same' | 'unclear' | 'other'

const CODINGS_MAX = 4
const NAME_LENGTH_MAX = 400

const nameOf = (resource: Resource): string =>
  textAt(conceptOf(resource), 'text', 'coding.display').slice(0, NAME_LENGTH_MAX)

/** Lists the codings that identify something, which a catch-all code does not. */
const codingsOf = (resource: Resource): { system: string; code: string }[] =>
  valuesAt(conceptOf(resource), 'coding')
    .slice(0, CODINGS_MAX)
    .map((each) => ({ system: textAt(each, 'system'), code: textAt(each, 'code') }))
    .filter(({ system, code }) => code !== '' && !isFiller(system, code))

/** Whether they share a code. Two senders may use one local code for things with unlike names. */
const shareCode = (a: Resource, b: Resource): boolean =>
  codingsOf(a).some(({ code }) => codingsOf(b).some((other) => other.code === code)) &&
  !mayDifferByName(a, b)

export const haveSameName = (a: Resource, b: Resource): boolean =>
  nameKey(a) !== '' && nameKey(a) === nameKey(b)

export function compareOrdered(a: Resource, b: Resource): Likeness {
  if (codeOf(a) === '' || codeOf(b) === '') return 'unclear'
  if (typeOf(a) !== typeOf(b)) return 'other'
  if (haveSameName(a, b)) return 'same'
  return typeOf(a).startsWith('Medication') ? compareDrugs(a, b) : compareTests(a, b)
}

/** Compares drugs by their ingredients, so that brand, strength and spelling do not matter. */
function compareDrugs(a: Resource, b: Resource): Likeness {
  const drug = drugOf(conceptOf(a), nameOf(a))
  const otherDrug = drugOf(conceptOf(b), nameOf(b))
  const own = drug?.ingredients ?? ingredientsIn(nameOf(a))
  const others = otherDrug?.ingredients ?? ingredientsIn(nameOf(b))
  const areKnown = own.length > 0 && others.length > 0
  if (areKnown && !own.some((each) => others.includes(each))) return 'other'
  if (shareCode(a, b)) return 'same'
  if (drug && otherDrug) return drug.key === otherDrug.key ? 'same' : 'unclear'
  if (areKnown) return isEqual(own.toSorted(), others.toSorted()) ? 'same' : 'unclear'
  const isSameName = nameKey(a) !== '' && withoutStrength(nameOf(a)) === withoutStrength(nameOf(b))
  return isSameName ? 'same' : 'unclear'
}

/** Compares tests by their codes. Only two codes of one standard system tell them apart. */
function compareTests(a: Resource, b: Resource): Likeness {
  if (shareCode(a, b)) return 'same'
  const shareStandard = codingsOf(a).some(
    ({ system }) => system.startsWith('http') && codingsOf(b).some((one) => one.system === system),
  )
  return shareStandard ? 'other' : 'unclear'
}

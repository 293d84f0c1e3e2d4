/** The implants that a patient has, from devices, diagnoses and the operations that put them in. */
import { groupBy } from '../../primitives/group-by.ts'
import { deviceTerms, isEquipment, isImplant } from '../emergency-kind.ts'
import { ownTitle, typeWords, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, textAt, textsAt, valuesAt, type Json } from '../json.ts'
import type { Entry, Links } from '../links.ts'
import { REMOVAL, SINGLE_IMPLANTS, UPKEEP } from '../terminology/procedures.ts'
import { isAbout, termsOf, type Terms } from '../terminology/topics.ts'
import { codeWords, conceptOrCode, foldedWords } from '../values.ts'
import { text } from '../words/words.ts'
import { isLastingDevice } from '../lasting-devices.ts'
import { nameOf } from './lines.ts'
import { disputes, lineOf, reconcile, type Rules } from './reconcile.ts'
import { ended, isLapsed, isOfVisit, isType, isVoid, whenStated } from './stated.ts'
import type { Fact, Summary } from './types.ts'

/** The words of a name that do not say which implant it is. */
const ACTION =
  /^(?:insertion|placement|(?:im|ex)plant(?:ation|ed)|remov(?:al|ed)|presence|of|in|into|from|situ)$/

function isRemoval({ json }: RecordFacts): boolean {
  const actions = textsAt(json, 'focalDevice.action.coding.code')
  if (actions.includes('implanted')) return false
  return actions.includes('explanted') || isAbout(REMOVAL, termsOf(json!['code']))
}

export const isUpkeep = ({ concept }: RecordFacts): boolean => isAbout(UPKEEP, termsOf(concept))

function deviceOf(reading: RecordFacts, links: Links<Entry>): Json | undefined {
  if (isType(reading, 'Device')) return reading.json
  const focal = valuesAt(reading.json, 'focalDevice')
  const put = focal.find((each) => textAt(each, 'action.coding.code') === 'implanted') ?? focal[0]
  return links.target(reading, reading.json!['device'] ?? valuesAt(put, 'manipulated')[0])
}

/** A statement of use has the name of its Device, and any record ends with the Device it cites. */
function withDevice(reading: RecordFacts, device: Json = {}): RecordFacts {
  const { json, type } = reading
  const concept = reading.concept ?? device['type']
  const name = ownTitle(device) || textAt(json, 'device.display') || codeWords(concept)
  const title = reading.title === type ? name || text.unnamed(typeWords('Device')) : reading.title
  // An implant whose status nobody knows is in place.
  const flags = reading.flags.filter(({ code }) => code !== 'unknown')
  const named = { ...reading, concept, title, flags }
  const isGone = device !== json && /^(?:inactive|entered-in-error)$/.test(textAt(device, 'status'))
  return isGone ? ended(named, '') : named
}

/** What a radiologist asks before a scan. */
const modelWords = (device: unknown): string[] => [
  joined(['manufacturer', 'deviceName.name', 'modelNumber'].map((path) => textAt(device, path))),
  ...valuesAt(device, 'safety').map(conceptOrCode),
]

export function addImplants(
  readings: readonly RecordFacts[],
  links: Links<Entry>,
  nowMs: number,
  summary: Summary,
): void {
  const device = (each: RecordFacts): Json | undefined => deviceOf(each, links)
  const terms = (each: RecordFacts): Terms => [
    ...termsOf(each.concept, each.title),
    ...deviceTerms(device(each) ?? {}),
  ]
  function keyOf(each: RecordFacts): unknown {
    const own = terms(each)
    const name = foldedWords(nameOf(each)).filter((word) => !ACTION.test(word))
    const single = SINGLE_IMPLANTS.find((topic) => isAbout(topic, own))
    return single ?? name.sort().join()
  }
  // A statement of use speaks for its Device. A Device that names no patient may be anyone's.
  const uses = readings.filter((each) => isType(each, 'DeviceUseStatement') && !isVoid(each))
  const used = new Set(uses.map(device))
  const all = readings
    .filter((each) => !isType(each, 'Device') || ('patient' in each.json! && !used.has(each.json)))
    .map((each) => withDevice(each, device(each)))
    .sort((a, b) => compare(b.ms, a.ms) || compare(a.title, b.title))
    .filter(
      (each) =>
        isType(each, 'Procedure') || isLastingDevice(terms(each)) || !isEquipment(terms(each)),
    )
  const removals = all.filter((each) => isRemoval(each) && !isVoid(each))
  function withRemoval(one: RecordFacts): RecordFacts {
    // A record that is kept up to date ends only by a removal of its very Device.
    const isEvent = (isType(one, 'Procedure') || isOfVisit(one)) && one.ms > -Infinity
    const removal = removals.find((each) =>
      device(each) && device(one)
        ? device(each) === device(one)
        : isEvent && keyOf(each) === keyOf(one) && each.date.slice(0, 10) > one.date.slice(0, 10),
    )
    return removal && !isRemoval(one) ? ended(one, removal.date) : one
  }
  const rules: Rules = {
    group: (list) => [...groupBy(list, keyOf).values()],
    standing: (each) => (isVoid(each) || isLapsed(each) || isRemoval(each) ? 'past' : 'current'),
    disputes,
  }
  for (const thing of reconcile(all.map(withRemoval), nowMs, summary, rules)) {
    const named = thing.current.filter((each) => !isUpkeep(each))
    const current = named[0] ? named : thing.current
    const lead = current.find(device) ?? current[0]!
    const models = distinct(current.map(device).flatMap(modelWords))
    const isSure = current.some(
      (each) => isType(each, 'Procedure') || isImplant(terms(each)) || isLastingDevice(terms(each)),
    )
    const remarks = [
      ...models.filter((each) => each !== lead.title),
      isSure ? '' : text.lists.maybeImplanted,
      whenStated(lead),
    ]
    summary.implants.push(lineOf({ ...thing, lead, current }, '', remarks))
  }
  const isDoubtful = ({ remarks }: Fact): boolean => remarks.includes(text.lists.maybeImplanted)
  summary.implants.sort((a, b) => compare(isDoubtful(a), isDoubtful(b)))
}

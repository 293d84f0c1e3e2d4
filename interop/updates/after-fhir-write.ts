/** Lets messages and documents continue a converted record that a FHIR write has replaced. */
import { isDeepStrictEqual } from 'node:util'
import { textAt, valuesAt } from '../../clinical/json.ts'
import { citedIds, idOf, msOf, numberOf } from './elements.ts'
import { splitFields } from './fields.ts'
import { keysOf, testKeys } from './keys.ts'
import { inferState } from './merge.ts'
import { digestOf, stateOf, withState, type Stamp } from './state.ts'
import { newest, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'
import { inferVisitFacts } from './visits.ts'

/**
 * Stamps a FHIR write as coming just after the last message, since the gateway's clock is not the
 * sender's.
 */
export function stampAfter(converted: Resource, written: Resource): Stamp {
  const last = newest(inferState(converted).written?.map(([stamp]) => stamp) ?? []) ?? {}
  const issued = written['issued'] === converted['issued'] ? 0 : msOf(textAt(written, 'issued'))
  const recorded = Math.max(issued ?? 0, last.recorded ?? 0) || undefined
  const { by: _by, role: _role, ...times } = last
  return { ...times, rank: rankOf(written), recorded, sent: last.sent && last.sent + 1 }
}

/** A FHIR write that changes one of these overrules what the senders have claimed. */
const DISPUTED = /^(?:status|verificationStatus|reaction)/
const CITED = { result: 'Observation', specimen: 'Specimen', encounter: 'Encounter' }

/**
 * Restores the references that the converted version had. The gateway cites a record by the id that
 * `recordOf` gives, and the rules by the converter's.
 */
export function citeAsBefore(
  written: Resource,
  converted: Resource,
  recordOf: (reference: string) => string,
): Resource {
  const resource = { ...written }
  for (const [path, type] of Object.entries(CITED).filter(([name]) => name in written)) {
    const before = valuesAt(converted, path)
    const byRecord = new Map<string, unknown>()
    for (const [at, id] of citedIds(converted, path).entries()) {
      const record = recordOf(`${type}/${id}`)
      byRecord.set(`${type}/${record}`, before[at])
    }
    const list = valuesAt(written, path).map(
      (each) => byRecord.get(textAt(each, 'reference')) ?? each,
    )
    resource[path] = Array.isArray(written[path]) ? list : list[0]
  }
  return resource
}

/**
 * Returns the content of a FHIR write, with the id, numbers and state of the last version that the
 * rules made. The write becomes the last writer of each field that it changed.
 */
export function restoreUpdateState(written: Resource, converted: Resource): Resource {
  const numbers = [converted, written].flatMap((each) => valuesAt(each, 'identifier'))
  const identifier = [...new Map(numbers.map((each) => [numberOf(each), each])).values()]
  const resource = { ...written, id: idOf(converted), ...(numbers.length > 0 && { identifier }) }
  const state = stateOf(converted)
  if (state === undefined) {
    const lastUpdated = textAt(converted, 'meta.lastUpdated') || undefined
    return { ...resource, meta: { ...(written['meta'] as Resource), lastUpdated } }
  }
  const facts =
    state.facts && written['status'] !== converted['status']
      ? inferVisitFacts(written)
      : state.facts
  const before = splitFields({ ...converted, facts: state.facts })
  const after = splitFields({ ...resource, facts })
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (name) => !isDeepStrictEqual(before.get(name), after.get(name)),
  )
  const stamp = stampAfter(converted, written)
  // The new status vouches for the value too.
  if (changed.includes('status') && stamp.rank !== RANK.void && after.has('value'))
    changed.push('value')
  const rest = (state.written ?? []).map(([at, names]): [Stamp, string[]] => [
    at,
    names.filter((name) => !changed.includes(name)),
  ])
  // A test key identifies no record, so it need not be remembered.
  const keys = [...keysOf(withState(resource, state)), ...testKeys(converted)]
  const lost = keysOf(converted).filter((key) => !keys.includes(key))
  return withState(resource, {
    ...state,
    facts,
    claims: changed.some((name) => DISPUTED.test(name)) ? undefined : state.claims,
    written: [...rest, [stamp, changed]],
    cancelled: changed.includes('status') && stamp.rank === RANK.void ? stamp : state.cancelled,
    formerKeys: lost.map(digestOf).join() || state.formerKeys,
  })
}

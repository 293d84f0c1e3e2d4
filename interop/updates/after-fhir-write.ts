/**
 * Lets messages and documents continue a converted record that a FHIR write has replaced.
 *
 * `converted` is the last version that the update rules made, and `written` is the FHIR write over
 * it. A converted record has a state, which tells with a stamp who last wrote each field, and when.
 */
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
 * sender's. Only a changed `issued` can make it later than that. The stamp names no sender.
 */
export function stampAfter(converted: Resource, written: Resource): Stamp {
  const last = newest(inferState(converted).written?.map(([stamp]) => stamp) ?? []) ?? {}
  const changesIssued = written['issued'] !== converted['issued']
  const issuedMs = changesIssued ? msOf(textAt(written, 'issued')) : undefined
  // It stays undefined if neither time is known.
  const recorded = Math.max(issuedMs ?? 0, last.recorded ?? 0) || undefined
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
 * Returns the content of a FHIR write, with the id, identifiers and state of the last version that
 * the rules made. The write becomes the last writer of each field that it changed.
 */
export function restoreUpdateState(written: Resource, converted: Resource): Resource {
  const numbers = [converted, written].flatMap((each) => valuesAt(each, 'identifier'))
  const identifier = [...new Map(numbers.map((each) => [numberOf(each), each])).values()]
  const resource = { ...written, id: idOf(converted), ...(numbers.length > 0 && { identifier }) }
  const state = stateOf(converted)
  if (state === undefined) {
    // Without a state, only `lastUpdated` tells when the last message was sent, so it is kept.
    const lastUpdated = textAt(converted, 'meta.lastUpdated') || undefined
    return { ...resource, meta: { ...(written['meta'] as Resource), lastUpdated } }
  }

  // A visit's status follows from its facts, so a written status replaces them.
  const changesVisitStatus = state.facts !== undefined && written['status'] !== converted['status']
  const facts = changesVisitStatus ? inferVisitFacts(written) : state.facts
  const stamp = stampAfter(converted, written)
  const changed = findChangedFields(
    { ...converted, facts: state.facts },
    { ...resource, facts },
    stamp,
  )
  const earlierWriters = (state.written ?? []).map(([at, names]): [Stamp, string[]] => [
    at,
    names.filter((name) => !changed.includes(name)),
  ])
  const cancels = changed.includes('status') && stamp.rank === RANK.void
  const lostKeys = findLostKeys(converted, withState(resource, state))
  return withState(resource, {
    ...state,
    facts,
    claims: changed.some((name) => DISPUTED.test(name)) ? undefined : state.claims,
    written: [...earlierWriters, [stamp, changed]],
    cancelled: cancels ? stamp : state.cancelled,
    formerKeys: lostKeys.length > 0 ? lostKeys.map(digestOf).join() : state.formerKeys,
  })
}

/**
 * Lists the fields that a write changes. A new, valid status vouches for the value, so it counts.
 */
function findChangedFields(converted: Resource, written: Resource, stamp: Stamp): string[] {
  const before = splitFields(converted)
  const after = splitFields(written)
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (name) => !isDeepStrictEqual(before.get(name), after.get(name)),
  )
  const vouchesForValue = changed.includes('status') && stamp.rank !== RANK.void
  return vouchesForValue && after.has('value') ? [...changed, 'value'] : changed
}

/**
 * Lists the lookup keys that the write takes from the record, and that later messages still use.
 */
function findLostKeys(converted: Resource, written: Resource): string[] {
  // A test key identifies no record, so it need not be remembered.
  const ignored = [...keysOf(written), ...testKeys(converted)]
  return keysOf(converted).filter((key) => !ignored.includes(key))
}

/**
 * Lets messages and documents continue a converted record that a FHIR write has replaced.
 *
 * `converted` is the last version that the update rules made, and `fhirWrite` is the resource that
 * replaced it. A converted record has a state. Its list `state.written` pairs each stamp (the
 * status, times and sender of a version) with the fields that this version was the last to write.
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

/** Stands for a time that is not known, while times are compared. */
const UNKNOWN_MS = 0
/** A FHIR write that changes one of these fields overrules what each sender has said about them. */
const DISPUTED_FIELDS = /^(?:status|verificationStatus|reaction)/
/** The elements whose references are restored, each with the type of resource that it cites. */
const CITED_TYPES = { result: 'Observation', specimen: 'Specimen', encounter: 'Encounter' }

/**
 * Returns the stamp of a FHIR write, which places it just after the record's last message. The
 * gateway's clock is not the sender's, so its time is not used. The stamp names no sender.
 */
export function stampAfter(converted: Resource, fhirWrite: Resource): Stamp {
  const { by: _by, role: _role, ...lastTimes } = newestStampOf(converted)
  return {
    ...lastTimes,
    rank: rankOf(fhirWrite),
    recorded: laterTime(changedIssuedMs(converted, fhirWrite), lastTimes.recorded),
    sent: oneMillisecondAfter(lastTimes.sent),
  }
}

/** Returns the stamp of the newest version that wrote any field, or else an empty stamp. */
function newestStampOf(record: Resource): Stamp {
  const { written: fieldsByStamp = [] } = inferState(record)
  const stamps = fieldsByStamp.map(([stamp]) => stamp)
  return newest(stamps) ?? {}
}

/** Returns the write's `issued` if the write changes it. Only then does it tell a new time. */
function changedIssuedMs(converted: Resource, fhirWrite: Resource): number | undefined {
  if (fhirWrite['issued'] === converted['issued']) return undefined
  return msOf(textAt(fhirWrite, 'issued'))
}

/** Returns the later of two times, or undefined if neither is known. */
function laterTime(aMs = UNKNOWN_MS, bMs = UNKNOWN_MS): number | undefined {
  const laterMs = Math.max(aMs, bMs)
  return laterMs === UNKNOWN_MS ? undefined : laterMs
}

function oneMillisecondAfter(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms + 1
}

/**
 * Returns the write with the references that the converted version had. The gateway cites a record
 * by the id that `recordOf` gives, and the rules by the converter's.
 */
export function citeAsBefore(
  fhirWrite: Resource,
  converted: Resource,
  recordOf: (reference: string) => string,
): Resource {
  const resource = { ...fhirWrite }
  for (const [path, type] of Object.entries(CITED_TYPES)) {
    if (!(path in fhirWrite)) continue
    const oldReferences = valuesAt(converted, path)
    const byGatewayReference = new Map<string, unknown>()
    for (const [at, id] of citedIds(converted, path).entries()) {
      const recordId = recordOf(`${type}/${id}`)
      byGatewayReference.set(`${type}/${recordId}`, oldReferences[at])
    }
    const references = valuesAt(fhirWrite, path).map(
      (each) => byGatewayReference.get(textAt(each, 'reference')) ?? each,
    )
    resource[path] = Array.isArray(fhirWrite[path]) ? references : references[0]
  }
  return resource
}

/**
 * Returns the content of a FHIR write, with the id, identifiers and state of the last version that
 * the rules made. The write becomes the last writer of each field that it changed.
 */
export function restoreUpdateState(fhirWrite: Resource, converted: Resource): Resource {
  const resource = withIdentityOf(converted, fhirWrite)
  const state = stateOf(converted)
  if (state === undefined) {
    // Without a state, only `lastUpdated` tells when the last message was sent, so it is kept.
    const lastUpdated = textAt(converted, 'meta.lastUpdated') || undefined
    return { ...resource, meta: { ...(fhirWrite['meta'] as Resource), lastUpdated } }
  }

  // A visit's status follows from its facts, which say what has happened to it, such as a
  // discharge. So a write that changes the status replaces those facts.
  const isVisit = state.facts !== undefined
  const changesVisitStatus = isVisit && fhirWrite['status'] !== converted['status']
  const visitFacts = changesVisitStatus ? inferVisitFacts(fhirWrite) : state.facts
  const stamp = stampAfter(converted, fhirWrite)
  const changedFields = findChangedFields(
    { ...converted, facts: state.facts },
    { ...resource, facts: visitFacts },
    stamp,
  )
  const earlierWriters = (state.written ?? []).map(([at, names]): [Stamp, string[]] => [
    at,
    names.filter((name) => !changedFields.includes(name)),
  ])
  const overrulesSenders = changedFields.some((name) => DISPUTED_FIELDS.test(name))
  const cancelsRecord = changedFields.includes('status') && stamp.rank === RANK.void
  const removedKeys = findRemovedKeys(converted, withState(resource, state))
  return withState(resource, {
    ...state,
    facts: visitFacts,
    claims: overrulesSenders ? undefined : state.claims,
    written: [...earlierWriters, [stamp, changedFields]],
    cancelled: cancelsRecord ? stamp : state.cancelled,
    formerKeys: removedKeys.length > 0 ? removedKeys.map(digestOf).join() : state.formerKeys,
  })
}

/** Returns the write under the converted record's id, with the identifiers of both versions. */
function withIdentityOf(converted: Resource, fhirWrite: Resource): Resource {
  const resource = { ...fhirWrite, id: idOf(converted) }
  const identifiers = [converted, fhirWrite].flatMap((each) => valuesAt(each, 'identifier'))
  if (identifiers.length === 0) return resource
  const distinctIdentifiers = new Map(identifiers.map((each) => [numberOf(each), each]))
  return { ...resource, identifier: [...distinctIdentifiers.values()] }
}

/**
 * Lists the fields that a write changes. A new status that is no cancellation vouches for the
 * value, so the value then counts as changed too.
 */
function findChangedFields(converted: Resource, fhirWrite: Resource, stamp: Stamp): string[] {
  const before = splitFields(converted)
  const after = splitFields(fhirWrite)
  const changedFields = [...new Set([...before.keys(), ...after.keys()])].filter(
    (name) => !isDeepStrictEqual(before.get(name), after.get(name)),
  )
  const vouchesForValue = changedFields.includes('status') && stamp.rank !== RANK.void
  return vouchesForValue && after.has('value') ? [...changedFields, 'value'] : changedFields
}

/**
 * Lists the lookup keys that the write takes from the record, and that later messages still use.
 */
function findRemovedKeys(converted: Resource, fhirWrite: Resource): string[] {
  // A test key identifies no record, so it need not be remembered.
  const ignoredKeys = [...keysOf(fhirWrite), ...testKeys(converted)]
  return keysOf(converted).filter((key) => !ignoredKeys.includes(key))
}

/**
 * The schema of a patient file: all that a custodian knows about one patient account besides keys.
 * A released version of the schema never changes. Add the next one, and upgrade when decoding.
 */
import { toHex } from '../../primitives/bytes.ts'
import { confidentiality, isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import {
  array,
  decode,
  encode,
  fixedBytes,
  optional,
  struct,
  text,
  variant,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import {
  identitySchema,
  NO_IDENTITY,
  notesSchema,
  splitNotes,
  type PatientIdentity,
} from './patient-identity.ts'

/** Of one encoded file. A label log has no limit, and a backup divides it into several files. */
export const PATIENT_FILE_BYTES_MAX = 64 * 1024 * 1024

// The size of the whole file is the only limit.
const unbounded = { max: PATIENT_FILE_BYTES_MAX }
const name = text(unbounded)

/** A level above N, under a name that resources can cite. */
const verdict = struct({
  name,
  confidentiality,
  /** HL7 ActCode categories, ascending. */
  sensitivities: array(name, unbounded),
})

/** The references of an imported resource, without its content. */
export const resourceSchema = struct({
  /** The source system and the stable name, which together determine the record. */
  source: name,
  name,
  /** The names by which other resources can cite it. */
  citedAs: array(name, unbounded),
  /** The names whose verdicts it inherits. */
  cites: array(name, unbounded),
  /** The level of its record on the ledger, once that is known. */
  storedAt: optional(confidentiality),
  /** The entry keys that its record may have. An erasure finds the resource by them. */
  keys: array(fixedBytes(16), unbounded),
})

export const labelsSchema = struct({
  verdicts: array(verdict, unbounded),
  resources: array(resourceSchema, unbounded),
})

const version1 = struct({ identity: identitySchema, labels: labelsSchema })
/** The labels are in the account's log. */
const version2 = struct({ identity: identitySchema })
/** Written only for an identity with notes. */
const version3 = struct({ identity: identitySchema, notes: notesSchema, labels: labelsSchema })
const storedFile = variant({ version1, version2, version3 })

export type RememberedVerdict = Infer<typeof verdict>
export type RememberedResource = Infer<typeof resourceSchema>
export type RememberedLabels = Infer<typeof labelsSchema>
export type PatientFile = { readonly identity: PatientIdentity; readonly labels: RememberedLabels }

export const NO_LABELS: RememberedLabels = { verdicts: [], resources: [] }
export const EMPTY_PATIENT_FILE: PatientFile = { identity: NO_IDENTITY, labels: NO_LABELS }

export const hasLabels = ({ labels }: PatientFile): boolean =>
  labels.verdicts.length + labels.resources.length > 0

/** For a backup copy. */
export const encodePatientFile = (file: PatientFile): Uint8Array =>
  encode(
    storedFile,
    file.identity.notes
      ? { kind: 'version3', value: { ...file, ...splitNotes(file.identity) } }
      : { kind: 'version1', value: file },
  )

/** For the custodian's folder. A release that knows no label logs refuses it, and so opens nothing. */
export const encodeIdentityFile = (identity: PatientFile['identity']): Uint8Array =>
  identity.notes
    ? encodePatientFile({ identity, labels: NO_LABELS })
    : encode(storedFile, { kind: 'version2', value: { identity } })

export function decodePatientFile(bytes: Uint8Array): PatientFile {
  const { kind, value } = decode(storedFile, bytes, { maxBytes: PATIENT_FILE_BYTES_MAX })
  if (kind !== 'version3') return { labels: NO_LABELS, ...value }
  return { identity: { ...value.identity, notes: value.notes }, labels: value.labels }
}

/** Verdicts only rise and references only accumulate, so an old export undoes nothing. */
export function mergeVerdicts(a: RememberedVerdict, b: RememberedVerdict): RememberedVerdict {
  const higher = isWithinConfidentiality(b.confidentiality, a.confidentiality) ? a : b
  return { ...higher, sensitivities: union(a.sensitivities, b.sensitivities).sort() }
}

export function mergeResources(a: RememberedResource, b: RememberedResource): RememberedResource {
  return {
    ...a,
    citedAs: union(a.citedAs, b.citedAs),
    cites: union(a.cites, b.cites),
    storedAt: b.storedAt ?? a.storedAt,
    keys: [...new Map([...a.keys, ...b.keys].map((key) => [toHex(key), key])).values()],
  }
}

function union(a: readonly string[], b: readonly string[]): string[] {
  return [...new Set([...a, ...b])]
}

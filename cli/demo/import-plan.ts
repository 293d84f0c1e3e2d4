import { readFileSync, readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { readBundle } from '../../interop/fhir/bundle.ts'
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import { generateBundles } from '../../interop/fhir/generator.ts'
import { requireOnePatient } from '../../interop/fhir/record.ts'
import { INSTITUTIONS } from './people.ts'

/** One subject of the demo with the resources to store: a patient, or a file of hospitals or practitioners that belongs to no patient. */
export interface Subject {
  /** For people: the file's name without its extension, or a number for generated ones. */
  readonly label: string
  readonly kind: 'patient' | 'directory'
  /** Number of the member that is custodian; patients go round the institutions that treat (all but the last). */
  readonly member: number
  readonly resources: readonly FhirResource[]
}

export const GENERATED = { seed: 20_261_121, patients: 4 } as const

/** Reads every `*.json` bundle of a directory, by name. Throws `DEMO_INPUT`, or FHIR_* with the file's name in the details. */
export function planFromDirectory(directory: string): Subject[] {
  const files = listFolder(directory).filter((name) => name.endsWith('.json')).sort()
  if (files.length === 0) throw new SteleError({ code: 'DEMO_INPUT', message: 'the folder has no FHIR bundles (*.json files)', details: { folder: resolve(directory) } })
  return assign(files.map((name) => ({ label: name.replace(/\.json$/, ''), resources: readNamed(directory, name) })))
}

function listFolder(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch (cause) {
    const reason = errorCode(cause)
    const message = reason === 'ENOENT' ? 'there is no such folder' : reason === 'ENOTDIR' ? '--fhir takes a folder of bundles, not a file' : 'the folder cannot be read'
    throw new SteleError({ code: 'DEMO_INPUT', message, details: { folder: resolve(directory), reason }, cause })
  }
}

function readNamed(directory: string, name: string): FhirResource[] {
  try {
    const resources = readBundle(readFileSync(join(directory, name)))
    requireOnePatient(resources)
    return resources
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw new SteleError({ code: error.code, message: error.message, details: { ...error.details, file: name }, cause: error })
  }
}

/** The default: patients from the project's own seeded generator. */
export function planFromGenerator({ seed, patients }: { readonly seed: number; readonly patients: number } = GENERATED): Subject[] {
  return assign(generateBundles(seed, patients).map((bundle, index) => ({ label: `patient ${index + 1}`, resources: readBundle(bundle) })))
}

/** How many patients and resources a plan holds, for the closing table. */
export function countPlan(plan: readonly Subject[]): { readonly patients: number; readonly resources: number; readonly sensitive: number } {
  const resources = plan.flatMap((subject) => subject.resources)
  return { patients: plan.filter(({ kind }) => kind === 'patient').length, resources: resources.length, sensitive: resources.filter(({ sensitivities }) => sensitivities.length > 0).length }
}

/** Divides a patient's resources between two hospitals, by turns within each type and level. The first gets the first of each, and both get the Patient. */
export function splitBetweenHospitals(subject: Subject): [Subject, Subject] {
  const kinds = [...Map.groupBy(subject.resources, ({ resourceType, confidentiality }) => `${resourceType} ${confidentiality}`).values()]
  // Versions of one resource stay together.
  const turns = new Map(kinds.flatMap((kind) => kind.map(({ reference }, i) => [reference, i % 2] as const).toReversed()))
  const half = (turn: number): FhirResource[] => subject.resources.filter(({ resourceType, reference }) => resourceType === 'Patient' || turns.get(reference) === turn)
  return [{ ...subject, resources: half(0) }, { ...subject, member: 1 + (subject.member % (INSTITUTIONS.length - 1)), resources: half(1) }]
}

function assign(bundles: readonly { readonly label: string; readonly resources: readonly FhirResource[] }[]): Subject[] {
  const custodians = INSTITUTIONS.length - 1
  return bundles.map(({ label, resources }, index) => {
    const kind = resources.some(({ resourceType }) => resourceType === 'Patient') ? 'patient' : 'directory'
    return { label, kind, member: 1 + (index % custodians), resources }
  })
}

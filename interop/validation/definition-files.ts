// Reads StructureDefinitions and value sets from the files of @medplum/definitions.
import { closeSync, openSync, readSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { CodeSystemConcept, Resource, StructureDefinition, ValueSet } from '@medplum/fhirtypes'
import { definitionPath, type DefinitionFile } from '../fhir/definition-paths.ts'

/** The codes of a value set, by code system. */
export type Codes = ReadonlyMap<string, ReadonlySet<string>>

const ENTRY_START = '"fullUrl"'
const STRUCTURE = /^"fullUrl"\s*:\s*"http:\/\/hl7\.org\/fhir\/StructureDefinition\/(\w+)"/

/**
 * A reader for each StructureDefinition of a file, by name. Parsing all 35 MB takes a second and
 * much memory, so this notes where each entry lies, and a reader parses only its own.
 */
export async function indexStructures(
  file: DefinitionFile,
): Promise<Map<string, () => StructureDefinition>> {
  const bytes = await readFile(definitionPath(file))
  const readers = new Map<string, () => StructureDefinition>()
  for (const { start, end } of entrySpans(bytes)) {
    const name = STRUCTURE.exec(bytes.toString('utf8', start, start + 200))?.[1]
    if (name !== undefined) readers.set(name, entryReader(definitionPath(file), start, end))
  }
  return readers
}

/** Each entry of a Bundle, without its opening brace. */
function* entrySpans(bytes: Buffer): Generator<{ start: number; end: number }> {
  for (let start = bytes.indexOf(ENTRY_START); start >= 0;) {
    const next = bytes.indexOf(ENTRY_START, start + 1)
    const limit = next >= 0 ? next : bytes.lastIndexOf(']')
    yield { start, end: bytes.lastIndexOf('}', limit) + 1 }
    start = next
  }
}

function entryReader(path: string, start: number, end: number): () => StructureDefinition {
  return () => {
    const bytes = Buffer.alloc(end - start)
    const descriptor = openSync(path, 'r')
    try {
      readSync(descriptor, bytes, 0, bytes.length, start)
    } finally {
      closeSync(descriptor)
    }
    return (JSON.parse(`{${bytes.toString()}`) as { resource: StructureDefinition }).resource
  }
}

/** The value sets whose codes can be listed, by URL. MIME types and UCUM, for example, cannot. */
export async function readValueSets(): Promise<Map<string, Codes>> {
  const systems = new Map<string | undefined, string[]>()
  const composed: { url: string; compose: ValueSet['compose'] }[] = []
  for (const file of ['valuesets.json', 'v3-codesystems.json'] as const) {
    const bytes = await readFile(definitionPath(file))
    // One entry at a time, because a whole file takes more heap than a large import.
    for (const { start, end } of entrySpans(bytes)) {
      const { resource } = JSON.parse(`{${bytes.toString('utf8', start, end)}`) as {
        resource: Resource
      }
      if (resource.resourceType === 'ValueSet' && resource.url !== undefined)
        composed.push({ url: resource.url, compose: resource.compose })
      const isCompleteSystem =
        resource.resourceType === 'CodeSystem' && resource.content === 'complete'
      if (isCompleteSystem && resource.concept) systems.set(resource.url, codesOf(resource.concept))
    }
  }
  const valueSets = new Map<string, Codes>()
  for (const { url, compose } of composed) {
    const codes = expand(compose, systems)
    if (codes !== undefined) valueSets.set(url, codes)
  }
  return valueSets
}

/**
 * Lists a value set's codes. Undefined if it needs a filter, an exclusion, another value set or an
 * unknown system.
 */
function expand(
  compose: ValueSet['compose'],
  systems: ReadonlyMap<string | undefined, readonly string[]>,
): Codes | undefined {
  if (compose === undefined || compose.exclude !== undefined) return undefined
  const codes = new Map<string, Set<string>>()
  for (const { system, concept, filter, valueSet } of compose.include) {
    const concepts = concept ? codesOf(concept) : systems.get(system)
    if (system === undefined || concepts === undefined || filter || valueSet) return undefined
    codes.set(system, new Set([...(codes.get(system) ?? []), ...concepts]))
  }
  return codes
}

function codesOf(concepts: readonly CodeSystemConcept[]): string[] {
  return concepts.flatMap(({ code, concept = [] }) => [code, ...codesOf(concept)])
}

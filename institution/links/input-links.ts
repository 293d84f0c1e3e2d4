/**
 * Finds the links among the resources of one input, from their content alone: which records an
 * original (a stored message or document) was made into, and which files and drugs a record cites.
 *
 * A name is any text by which a resource can be cited, such as `Binary/7` or `urn:uuid:…`. A drug
 * is a Medication, and a file is a Binary.
 */
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import { referenceNames } from '../../interop/fhir/citations.ts'
import { asText, type JsonObject } from '../../interop/fhir/json.ts'
import { linksOf } from '../../interop/fhir/links.ts'
import {
  CITED_TYPES,
  isClinicalType,
  listedIn,
  ORIGINAL_TYPES,
} from '../../interop/fhir/originals.ts'
import { partsOf, quotes, TRAIL_TYPES, wordsOfFile } from '../../interop/fhir/originals.ts'
import { parseOnce } from '../../interop/fhir/parse-once.ts'
import { memoize } from '../../primitives/collections/memoize.ts'

export interface Linkable extends Pick<
  FhirResource,
  'resourceType' | 'id' | 'reference' | 'bytes'
> {
  /**
   * Its names, and the names that it cites, from the planner. Without them, its content is read.
   */
  readonly citedAs?: readonly string[]
  readonly cites?: readonly string[]
  /** The records whose content it repeats, if its writer knows them. They replace what it lists. */
  readonly madeInto?: readonly string[]
}

/** What a resource is linked with: resources of the input, and the names of others. */
export interface Targets<Resource> {
  readonly inside: readonly Resource[]
  readonly outside: readonly string[]
}

const UUID_LENGTH = 36
const NONE: Targets<never> = { inside: [], outside: [] }
/** A reference to a file or a drug, by id or by search. */
const CITED_NAME = /^(?:Binary|Medication)[/?]/
/** A reference that states no type: a URN, or a bare search. */
const UNTYPED_NAME = /^(?:urn:|\?)/
/** In these, a reference that states no type may name a file or a drug of an earlier input. */
const CITING_TYPE = /^(?:Communication|DiagnosticReport|DocumentReference|Media|Medication\w*)$/
/** Whether a name lacks the qualifier that the label graph can add, as in "holding Binary/7". */
const isUnqualified = (name: string): boolean => !/^[a-z]+ /.test(name)

const jsonOf = ({ bytes }: Linkable): JsonObject => parseOnce(bytes)

/** The names by which others may cite a resource. */
export function citableNames({ resourceType, id, reference, citedAs = [] }: Linkable): string[] {
  const byTypeAndId = id === undefined ? [] : [`${resourceType}/${id}`]
  // An id with the length of a UUID may be cited as a URN too.
  const urn = id?.length === UUID_LENGTH ? [`urn:uuid:${id.toLowerCase()}`] : []
  return [
    ...new Set([
      ...byTypeAndId,
      ...urn,
      ...referenceNames(reference),
      ...citedAs.filter(isUnqualified),
    ]),
  ]
}

/** The names that a resource cites: those that the planner found, or else those in its content. */
function citedNames(resource: Linkable): string[] {
  if (resource.cites !== undefined) return resource.cites.filter(isUnqualified)
  const links = linksOf(jsonOf(resource))
  return links.flatMap(({ target }) => referenceNames(asText(target['reference'])))
}

export class InputLinks<Resource extends Linkable> {
  readonly #resources: readonly Resource[]
  readonly #filesAndDrugs: readonly Resource[]
  #resourcesByName: Map<string, { readonly resource: Resource }[]> | undefined
  #made: Map<Resource, Targets<Resource>> | undefined

  constructor(resources: readonly Resource[]) {
    this.#resources = resources
    this.#filesAndDrugs = resources.filter(({ resourceType }) => CITED_TYPES.has(resourceType))
  }

  /** The records of each original, and of each letter or file that repeats some of them. */
  get made(): ReadonlyMap<Resource, Targets<Resource>> {
    if (this.#made !== undefined) return this.#made
    const made = new Map<Resource, Targets<Resource>>()
    for (const each of this.#resources) {
      if (!ORIGINAL_TYPES.has(each.resourceType) && each.madeInto === undefined) continue
      const listed = each.madeInto ?? listedIn(jsonOf(each))
      if (listed !== undefined) made.set(each, this.#resolveListed(each, listed))
    }
    // A copy, because the letters join the map.
    for (const [original, records] of new Map(made)) {
      for (const { letter, quoted } of this.#findQuotingLetters(original, records))
        if (!made.has(letter)) made.set(letter, quoted)
    }
    this.#made = made
    return made
  }

  /** The files and drugs that a resource cites. */
  readonly citedBy = memoize((resource: Resource): Targets<Resource> => {
    const { resourceType } = resource
    if (TRAIL_TYPES.has(resourceType) || resourceType === 'Binary') return NONE
    const names = citedNames(resource)
    const mayBeCited = (name: string): boolean =>
      CITED_NAME.test(name) || (UNTYPED_NAME.test(name) && CITING_TYPE.test(resourceType))
    if (this.#filesAndDrugs.length === 0 && !names.some(mayBeCited)) return NONE
    const inside = [...new Set(names.flatMap((name) => this.#findByName(name)))]
    return {
      inside: inside.filter((each) => each !== resource && CITED_TYPES.has(each.resourceType)),
      outside: names.filter((name) => mayBeCited(name) && this.#findByName(name).length === 0),
    }
  })

  /**
   * What must stay out of the chart with these resources: their originals, and the files and drugs
   * that nothing else in the input cites. Each maps to the one of `excluded` that it follows.
   */
  following(excluded: Iterable<Resource>): Map<Resource, Resource> {
    const causes = new Map([...excluded].map((each) => [each, each]))
    if (causes.size === 0) return causes
    const possibleCiters = this.#filesAndDrugs.length === 0 ? [] : this.#resources
    const citations = possibleCiters.flatMap((citer) =>
      this.citedBy(citer).inside.map((cited) => ({ citer, cited })),
    )
    const citers = Map.groupBy(citations, ({ cited }) => cited)
    const addFollower = (resource: Resource, cause: Resource | undefined): void => {
      if (cause !== undefined && !causes.has(resource)) causes.set(resource, causes.get(cause)!)
    }
    // Repeat until a pass adds nothing.
    for (let sizeBefore = 0; sizeBefore < causes.size;) {
      sizeBefore = causes.size
      for (const [original, { inside }] of this.made)
        addFollower(
          original,
          inside.find((each) => causes.has(each)),
        )
      for (const [cited, list] of citers)
        if (list.every(({ citer }) => causes.has(citer))) addFollower(cited, list[0]!.citer)
    }
    return new Map([...causes].filter(([resource, cause]) => resource !== cause))
  }

  /** Finds the resources with a name. There are several if the input has several versions. */
  #findByName(name: string): Resource[] {
    if (this.#resourcesByName === undefined) {
      const named = this.#resources.flatMap((resource) => {
        const names = [resource.reference, `urn:uuid:${resource.id}`, ...citableNames(resource)]
        return [...new Set(names)].map((citedAs) => ({ citedAs, resource }))
      })
      this.#resourcesByName = Map.groupBy(named, ({ citedAs }) => citedAs)
    }
    return this.#resourcesByName.get(name)?.map(({ resource }) => resource) ?? []
  }

  /** Resolves what an original lists into clinical resources of the input, and names of others. */
  #resolveListed(original: Resource, listed: readonly string[]): Targets<Resource> {
    const references = new Set(listed)
    const inside = new Set<Resource>()
    const outside: string[] = []
    // The iteration also visits what it adds.
    for (const reference of references) {
      const names = referenceNames(reference)
      const exact = this.#findByName(reference)
      const found = exact.length > 0 ? exact : names.flatMap((name) => this.#findByName(name))
      if (found.length === 0) outside.push(names[0] ?? reference)
      for (const each of found) {
        if (each === original || !isClinicalType(each.resourceType)) continue
        inside.add(each)
        // A converter lists every record itself. A stored report also has other messages' results.
        if (original.resourceType !== 'Composition') continue
        for (const part of partsOf(jsonOf(each))) references.add(part)
      }
    }
    return { inside: [...inside], outside }
  }

  /** The letters and files that came with an original, each with the records that it quotes. */
  *#findQuotingLetters(
    original: Resource,
    { inside }: Targets<Resource>,
  ): Generator<{ letter: Resource; quoted: Targets<Resource> }> {
    const isLetter = ({ resourceType }: Resource): boolean => resourceType === 'DocumentReference'
    const clinicalRecords = inside.filter(({ resourceType }) => !ORIGINAL_TYPES.has(resourceType))
    if (clinicalRecords.length === 0) return
    const files = [original, ...inside]
      .flatMap((each) => this.citedBy(each).inside)
      .filter(({ resourceType }) => resourceType === 'Binary')
    const contentOf = memoize(jsonOf)
    for (const letter of new Set([...inside.filter(isLetter), ...files])) {
      const words = wordsOfFile(jsonOf(letter))
      const quoted = clinicalRecords.filter((fact) => quotes(words, contentOf(fact)))
      if (quoted.length > 0) yield { letter, quoted: { inside: quoted, outside: [] } }
    }
  }
}

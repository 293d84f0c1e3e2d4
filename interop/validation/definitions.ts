// Turns the R4 StructureDefinitions into tables of JSON properties, each type when it is first met.
import { loadDataType } from '@medplum/core'
import type { ElementDefinition, StructureDefinition } from '@medplum/fhirtypes'
import { indexStructures, readValueSets, type Codes } from './definition-files.ts'
import { invariantsOf, type Invariant } from './invariants.ts'
import { restoreR4Elements, NOT_RESOURCE_TYPES } from './r4-corrections.ts'

/** One JSON property. A choice such as `value[x]` has one for each of its types. */
export interface Field {
  /** The element's name, such as `value[x]`. */
  readonly element: string
  /** A type name, or the path of a backbone element. */
  readonly type: string
  readonly repeats: boolean
  readonly binding: { readonly url: string; readonly codes: Codes } | undefined
  /** The resource types that a reference may point to. Undefined means all. */
  readonly targets: readonly string[] | undefined
  readonly invariants: readonly Invariant[]
}

/** A resource type, a data type or a backbone element. */
export interface Shape {
  /** The name under which the FHIRPath engine knows the type. */
  readonly name: string
  readonly fields: Map<string, Field>
  readonly required: string[]
  readonly invariants: readonly Invariant[]
}

const lastSegment = (url: string): string => url.slice(url.lastIndexOf('/') + 1)
const capitalize = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1)

/**
 * The type against which a field is checked: its profile if it has one, or else its type's code.
 */
function typeNameOf(element: string, code: string, profile: string | undefined): string {
  // Element.id and Extension.url have a FHIRPath system type, so they get FHIR's own instead.
  if (code.startsWith('http:')) return element === 'url' ? 'uri' : 'string'
  return profile === undefined ? code : lastSegment(profile)
}

export class Definitions {
  readonly #resources: ReadonlyMap<string, () => StructureDefinition>
  readonly #types: ReadonlyMap<string, () => StructureDefinition>
  readonly #valueSets: ReadonlyMap<string, Codes>
  readonly #shapes = new Map<string, Shape>()

  static async load(): Promise<Definitions> {
    return new Definitions(
      await indexStructures('profiles-resources.json'),
      await indexStructures('profiles-types.json'),
      await readValueSets(),
    )
  }

  constructor(
    resources: ReadonlyMap<string, () => StructureDefinition>,
    types: ReadonlyMap<string, () => StructureDefinition>,
    valueSets: ReadonlyMap<string, Codes>,
  ) {
    this.#resources = resources
    this.#types = types
    this.#valueSets = valueSets
  }

  isResourceType(name: unknown): name is string {
    return typeof name === 'string' && this.#resources.has(name) && !NOT_RESOURCE_TYPES.has(name)
  }

  /** The shape of a resource type, or of the `type` of a field that is not primitive. */
  shape(type: string): Shape {
    if (!this.#shapes.has(type)) this.#compile(type)
    return this.#shapes.get(type)!
  }

  /** Builds the shape of a type, and one for each of its backbone elements, under its path. */
  #compile(type: string): void {
    const definition = (this.#resources.get(type) ?? this.#types.get(type))!()
    // FHIRPath needs the types of elements. SimpleQuantity is only a profile of Quantity.
    if (definition.derivation !== 'constraint') loadDataType(definition)
    for (const element of restoreR4Elements(definition.snapshot!.element)) {
      const [, ...names] = element.path.split('.')
      const path = [type, ...names].join('.')
      const firstType = element.type?.[0]?.code
      const isBackbone = firstType === 'BackboneElement' || firstType === 'Element'
      const isRoot = names.length === 0
      if (isRoot || isBackbone) {
        const name = element.path.split('.').map(capitalize).join('')
        const invariants = invariantsOf(element)
        this.#shapes.set(path, { name, fields: new Map(), required: [], invariants })
      }
      const isForbidden = element.max === '0'
      if (isRoot || isForbidden) continue
      const parent = this.#shapes.get(path.slice(0, path.lastIndexOf('.')))!
      const isResourceId = definition.kind === 'resource' && path === `${type}.id`
      const typeOverride = isBackbone ? path : element.contentReference?.split('#')[1]
      this.#addFields(parent, element, isResourceId ? 'id' : typeOverride)
    }
  }

  /**
   * Adds an element to its parent's shape, as one field for each of its types. `typeOverride`
   * replaces those types, as the path of a backbone element or of a content reference does.
   */
  #addFields(parent: Shape, definition: ElementDefinition, typeOverride: string | undefined): void {
    const element = definition.path.slice(definition.path.lastIndexOf('.') + 1)
    if (definition.min) parent.required.push(element)
    const { strength, valueSet = '' } = definition.binding ?? {}
    const url = valueSet.split('|')[0]!
    const codes = strength === 'required' ? this.#valueSets.get(url) : undefined
    const types = typeOverride === undefined ? definition.type! : [{ code: typeOverride }]
    for (const { code, profile, targetProfile } of types) {
      const targets = targetProfile?.map(lastSegment)
      // The shapes of backbone elements and of Extension already have the element's invariants.
      const hasOwnInvariants = typeOverride === undefined && code !== 'Extension'
      parent.fields.set(element.replace('[x]', capitalize(code)), {
        element,
        type: typeNameOf(element, code, profile?.[0]),
        repeats: definition.max !== '1',
        binding: codes === undefined ? undefined : { url, codes },
        targets: targets?.includes('Resource') ? undefined : targets,
        invariants: hasOwnInvariants ? invariantsOf(definition) : [],
      })
    }
  }
}

/**
 * Walks one resource along its definition and collects the issues. A `Shape` is the definition of a
 * resource or data type, and a `Field` that of one of its JSON properties.
 */
import type { Definitions, Field, Shape } from './definitions.ts'
import type { Invariant } from './invariants.ts'
import type { Issue } from './issue.ts'
import { PRIMITIVES } from './primitives.ts'
import { bindingFault, namedType, targetFault, typesBy } from './targets.ts'
import { isObject, objectsOf, type JsonObject } from './values.ts'

/** Elements inside elements. The limit also bounds this walk's recursion. */
export const DEPTH_MAX = 64
/** The walk stops at this many errors. */
export const ERRORS_MAX = 100
/** A costly invariant is skipped, with a warning, on an element with more values than this. */
const COSTLY_VALUES_MAX = 2000
const LONG_ID = /^[A-Za-z0-9.-]{65,255}$/

/** What the references of a resource can point to. */
interface Scope {
  readonly resource: JsonObject
  /** The container of a contained resource; otherwise the resource itself. */
  readonly root: JsonObject
  /** Resource types by the id of the contained resource, and by the fullUrl in the bundle. */
  readonly contained: ReadonlyMap<unknown, unknown>
  readonly entries: ReadonlyMap<unknown, unknown>
  /** The ids of contained resources that something refers to. */
  readonly referencedIds: Set<unknown>
}

/**
 * Whether this is `Period.stop` for `Period.end` in an Observation, a slip that Inferno's test data
 * has. Elsewhere it stays an error, since in an order or a coverage a lost end could do harm.
 */
function isToleratedStop(parent: JsonObject, key: string, shape: Shape, scope: Scope): boolean {
  const isMisnamedEnd = key === 'stop' && shape.name === 'Period' && 'start' in parent
  const isInObservation = scope.resource['resourceType'] === 'Observation'
  return isMisnamedEnd && isInObservation && typeof parent[key] === 'string'
}

/**
 * The ids of the contained resources that a string refers to, as a reference, a URL or in XHTML.
 */
function containedIdsIn(value: string, field: Field, scope: Scope): unknown[] {
  if (value.startsWith('#')) {
    const isPlainText = field.type === 'string' && field.element !== 'reference'
    if (isPlainText) return []
    // A bare "#" refers to the container, which counts as a use of the resource that says it.
    return [value === '#' ? scope.resource['id'] : value.slice(1)]
  }
  if (field.type !== 'xhtml') return []
  return Array.from(value.matchAll(/=["']#([\w.-]{1,255})["']/g), ([, id]) => id)
}

/** The types of the entries that a resource can refer to: a Bundle's own, or those around it. */
function entryTypesFor(resource: JsonObject, outer: Scope | undefined): Scope['entries'] {
  if (outer !== undefined && resource['resourceType'] !== 'Bundle') return outer.entries
  return typesBy(resource['entry'], 'fullUrl', (entry) => entry['resource'])
}

export class Walk {
  readonly issues: Issue[] = []
  readonly #definitions: Definitions
  readonly #takesLongIds: boolean
  #errorCount = 0
  #valueCount = 0
  #depth = 0

  constructor(definitions: Definitions, takesLongIds = false) {
    this.#takesLongIds = takesLongIds
    this.#definitions = definitions
  }

  /**
   * Checks a resource at the path `at`. A contained one shares its container's scope, and any other
   * gets its own.
   */
  resource(value: unknown, at?: string, outer?: Scope, isContained = false): void {
    if (!isObject(value)) return this.#error('structure', at ?? 'Resource', 'must be a JSON object')
    const type = value['resourceType']
    if (!this.#definitions.isResourceType(type)) {
      const expression = `${at ?? 'Resource'}.resourceType`
      return this.#error('structure', expression, 'must name a resource type of FHIR R4')
    }
    const path = at ?? type
    const shape = this.#definitions.shape(type)
    if (outer && isContained)
      return this.#checkObject(value, shape, path, { ...outer, resource: value })

    const scope: Scope = {
      resource: value,
      root: value,
      contained: typesBy(value['contained'], 'id', (resource) => resource),
      entries: entryTypesFor(value, outer),
      referencedIds: new Set(),
    }
    this.#checkObject(value, shape, path, scope)
    if (this.#errorCount >= ERRORS_MAX) return
    objectsOf(value['contained']).forEach(({ id }, index) => {
      const rule = 'must be referred to from its container, or refer to it (dom-3)'
      if (!scope.referencedIds.has(id))
        this.#error('invariant', `${path}.contained[${index}]`, rule)
    })
  }

  /** Checks an object's properties, then its required elements, and then its invariants. */
  #checkObject(value: JsonObject, shape: Shape, path: string, scope: Scope, field?: Field): void {
    if (this.#depth >= DEPTH_MAX) {
      return this.#error('too-costly', path, `is nested more than ${DEPTH_MAX} levels deep`)
    }
    const errorsBefore = this.#errorCount
    const valuesBefore = this.#valueCount
    /** The property that each element was given as. */
    const propertyByElement = new Map<string, string>()
    this.#depth++
    for (const key of Object.keys(value)) {
      if (this.#errorCount >= ERRORS_MAX) break
      const isOwnType = key === 'resourceType' && value === scope.resource
      if (value[key] === undefined || isOwnType) continue
      this.#checkProperty(value, key, shape, path, scope, propertyByElement)
    }
    this.#depth--
    for (const element of shape.required) {
      if (!propertyByElement.has(element))
        this.#error('required', `${path}.${element}`, 'is required')
    }
    // Invariants assume a sound structure, so they are skipped after an error in this object.
    if (this.#errorCount > errorsBefore) return
    const size = this.#valueCount - valuesBefore
    for (const invariant of [...shape.invariants, ...(field?.invariants ?? [])]) {
      this.#checkInvariant(invariant, value, shape, path, scope, size)
    }
  }

  /** Checks one JSON property, and notes in `propertyByElement` which element it gives. */
  #checkProperty(
    parent: JsonObject,
    key: string,
    shape: Shape,
    parentPath: string,
    scope: Scope,
    propertyByElement: Map<string, string>,
  ): void {
    // `_birthDate` holds the id and extensions of the primitive `birthDate`.
    const isPrimitiveExtension = key.startsWith('_')
    const name = isPrimitiveExtension ? key.slice(1) : key
    const field = shape.fields.get(name)
    if (field === undefined || (isPrimitiveExtension && !PRIMITIVES.has(field.type))) {
      if (isToleratedStop(parent, key, shape, scope))
        return this.#warn('structure', `${parentPath}.stop`, 'has no effect; R4 calls it end')
      const printableKey = key.slice(0, 64).replace(/\W/g, '?')
      return this.#error(
        'structure',
        `${parentPath}.${printableKey}`,
        'is not an element of FHIR R4',
      )
    }
    const path = `${parentPath}.${name}`
    const earlierName = propertyByElement.get(field.element)
    if (earlierName !== undefined && earlierName !== name) {
      this.#error(
        'structure',
        path,
        `conflicts with ${earlierName}: ${field.element} takes one type`,
      )
    }
    propertyByElement.set(field.element, name)

    const value = parent[key]
    // A primitive's partner is its `_name` property, and the reverse.
    const partner = PRIMITIVES.has(field.type)
      ? parent[isPrimitiveExtension ? name : `_${name}`]
      : undefined
    const checkItem = (item: unknown, at: string, partnerItem: unknown): void => {
      this.#valueCount++
      if (item === null || item === undefined) {
        // In a list, null keeps the values and their extensions aligned.
        const isFiller = field.repeats && partnerItem !== null && partnerItem !== undefined
        if (!isFiller) this.#error('structure', at, 'must not be null; leave it out')
      } else if (isPrimitiveExtension)
        this.#checkElement(item, 'Element', at, scope, { primitive: partnerItem })
      else this.#checkValue(item, field, at, scope)
    }
    if (!field.repeats) {
      if (Array.isArray(value)) return this.#error('structure', path, 'must not be an array')
      return checkItem(value, path, partner)
    }
    if (!Array.isArray(value)) return this.#error('structure', path, 'must be an array')
    if (value.length === 0) this.#error('structure', path, 'must not be empty; leave it out')
    for (let i = 0; i < value.length && this.#errorCount < ERRORS_MAX; i++) {
      checkItem(value[i], `${path}[${i}]`, Array.isArray(partner) ? partner[i] : undefined)
    }
  }

  /**
   * Checks one value against its type and, if that passes, against its binding and its targets. It
   * also notes in the scope which contained resources the value refers to.
   */
  #checkValue(value: unknown, field: Field, path: string, scope: Scope): void {
    if (field.type === 'Resource') {
      return this.resource(value, path, scope, field.element === 'contained')
    }
    const isId = field.element === 'id' && typeof value === 'string'
    if (isId && this.#takesLongIds && LONG_ID.test(value)) return
    const errorsBefore = this.#errorCount
    const primitive = PRIMITIVES.get(field.type)
    if (primitive === undefined) this.#checkElement(value, field.type, path, scope, { field })
    else {
      const formatRule = primitive(value)
      if (formatRule !== undefined) this.#error('value', path, formatRule)
    }

    if (typeof value === 'string')
      for (const id of containedIdsIn(value, field, scope)) scope.referencedIds.add(id)
    if (this.#errorCount > errorsBefore) return
    const bindingRule = bindingFault(value, field)
    if (bindingRule !== undefined) this.#error('code-invalid', path, bindingRule)
    if (field.type === 'Reference' && isObject(value))
      this.#checkReference(value, field, path, scope)
  }

  /** Checks a complex value. For a `_name` property, `primitive` is the value that it extends. */
  #checkElement(
    value: unknown,
    type: string,
    path: string,
    scope: Scope,
    { field, primitive }: { field?: Field; primitive?: unknown },
  ): void {
    if (!isObject(value)) return this.#error('structure', path, 'must be a JSON object')
    const mayHaveOnlyId = primitive !== undefined && primitive !== null
    const isContent = (key: string): boolean =>
      value[key] !== undefined && (key !== 'id' || mayHaveOnlyId)
    if (!Object.keys(value).some(isContent)) {
      return this.#error('structure', path, 'must have a value or children; leave it out (ele-1)')
    }
    this.#checkObject(value, this.#definitions.shape(type), path, scope, field)
  }

  /** Checks that a reference's target has an allowed type, as far as that type can be told. */
  #checkReference({ reference, type }: JsonObject, field: Field, path: string, scope: Scope): void {
    let target: unknown
    if (reference === '#' && scope.resource !== scope.root) target = scope.root['resourceType']
    else if (typeof reference === 'string' && reference.startsWith('#')) {
      if (!scope.contained.has(reference.slice(1))) {
        return this.#error('invariant', path, 'refers to no contained resource (ref-1)')
      }
      target = scope.contained.get(reference.slice(1))
    } else if (typeof reference === 'string') {
      target = scope.entries.get(reference) ?? namedType(reference)
    }
    const types = [target, type].filter((name) => this.#definitions.isResourceType(name))
    const targetRule = targetFault(types, field)
    if (targetRule !== undefined) this.#error('structure', path, targetRule)
  }

  /**
   * Reports a broken invariant, or warns if it cannot be checked. `size` counts the values inside.
   */
  #checkInvariant(
    invariant: Invariant,
    value: JsonObject,
    shape: Shape,
    path: string,
    scope: Scope,
    size: number,
  ): void {
    const { key, human, isCostly } = invariant
    if (isCostly && size > COSTLY_VALUES_MAX) {
      return this.#warn('too-costly', path, `is too large to be checked against ${key}`)
    }
    try {
      if (invariant.holds({ type: shape.name, value }, scope.resource, scope.root)) return
    } catch {
      // The engine lacks some functions. That is no fault of the resource.
      return this.#warn('not-supported', path, `could not be checked against ${key}`)
    }
    this.#error('invariant', path, `breaks the rule ${key}: ${human.replace(/\.$/, '')}`)
  }

  /** Counts an error, and adds it to the issues if it is within the limit. */
  #error(code: string, expression: string, rule: string): void {
    this.#errorCount++
    if (this.#errorCount > ERRORS_MAX) return
    this.issues.push({ severity: 'error', code, expression, message: `${expression} ${rule}.` })
  }

  #warn(code: string, expression: string, rule: string): void {
    if (this.issues.length >= ERRORS_MAX) return
    this.issues.push({ severity: 'warning', code, expression, message: `${expression} ${rule}.` })
  }
}

/** The search parameters of FHIR R4, as paths into a resource's JSON. */
import { readJson } from '@medplum/definitions'
import type { SearchParameter as Definition } from '@medplum/fhirtypes'
import { asList, asObject } from './json.ts'

export interface SearchParameter {
  readonly name: string
  readonly type: 'token' | 'date' | 'reference'
  readonly definition: string
  readonly paths: readonly (readonly string[])[]
  /** The types that a reference may have. */
  readonly targets: readonly string[]
}

/** The types of a choice element, such as `effective[x]`, that a search can compare. */
const CHOICES = ['DateTime', 'Period', 'Instant', 'Timing', 'Date', 'CodeableConcept', 'Reference']
const PATH = /^\(?(\w+)((?:\.\w+)+?)(?:\.ofType\((\w+)\)|\.where\(resolve\(\) is \w+\))?\)?$/

/** By resource type, then by name. A parameter that needs more of FHIRPath than a path is left out. */
export function readSearchParameters(): Map<string, Map<string, SearchParameter>> {
  const { entry } = readJson('fhir/r4/search-parameters.json') as {
    entry: { resource: Definition }[]
  }
  const byType = new Map<string, Map<string, SearchParameter>>()
  for (const { resource } of entry) {
    const { code: name, type, url: definition, base, expression = '', target = [] } = resource
    if (type !== 'token' && type !== 'date' && type !== 'reference') continue
    const parts = expression.split('|').map((part) => part.trim())
    for (const owner of base) {
      const own = parts.filter((part) => part.replace(/^\(/, '').startsWith(`${owner}.`))
      const paths = own.map(pathOf).filter((path) => path !== undefined)
      if (paths.length === 0 || paths.length < own.length) continue
      const targets = name === 'patient' ? ['Patient'] : target
      if (!byType.has(owner)) byType.set(owner, new Map())
      byType.get(owner)!.set(name, { name, type, definition, paths, targets })
    }
  }
  return byType
}

function pathOf(expression: string): string[] | undefined {
  const [, , steps, choice = ''] = PATH.exec(expression) ?? []
  if (steps === undefined) return undefined
  return `${steps}${choice.charAt(0).toUpperCase()}${choice.slice(1)}`.slice(1).split('.')
}

/** The values that a parameter covers in a resource. */
export function valuesOf({ paths }: Pick<SearchParameter, 'paths'>, resource: unknown): unknown[] {
  const step = (value: unknown, name: string): readonly unknown[] => {
    const object = asObject(value) ?? {}
    return asList(object[name] ?? CHOICES.map((type) => object[name + type]).find(Boolean))
  }
  return paths.flatMap((path) =>
    path.reduce((values, name) => values.flatMap((value) => step(value, name)), [resource]),
  )
}

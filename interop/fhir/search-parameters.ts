/** The search parameters of FHIR R4 and US Core, as paths into a resource's JSON. */
import { readFileSync } from 'node:fs'
import type { SearchParameter as Definition } from '@medplum/fhirtypes'
import { definitionPath, type DefinitionFile } from './definition-paths.ts'
import { asList, asObject, type JsonObject } from './json.ts'
import { statedType } from './stated-type.ts'

/** An element's name, or a function that selects from a value. */
type Step = string | ((value: JsonObject) => unknown)

export interface SearchParameter {
  readonly name: string
  readonly type: 'token' | 'date' | 'reference' | 'string' | 'quantity' | 'number' | 'uri'
  readonly definition: string
  readonly paths: readonly (readonly Step[])[]
  /** The types that a reference may have. */
  readonly targets: readonly string[]
}

/** The types of a choice element, such as `effective[x]`, that each kind of search can compare. */
const CHOICES: Readonly<Record<SearchParameter['type'], readonly string[]>> = {
  token: ['CodeableConcept', 'Coding', 'Uri'],
  date: ['DateTime', 'Period', 'Instant', 'Timing', 'Date'],
  reference: ['Reference', 'Canonical', 'Uri'],
  string: ['String'],
  quantity: ['Quantity'],
  number: ['Decimal', 'Range'],
  uri: ['Uri'],
}
/** One step of FHIRPath: `.where(key='value')`, `.where(resolve() is Type)` or `.name.ofType(Type)`. */
const STEP =
  /\.(?:where\((\w+) ?= ?'([^']+)'\)|where\(resolve\(\) is (\w+)\)|(\w+)(?:\.ofType\((\w+)\))?)\)?/g
/** The expression of Patient's `deceased` after the type's name. It is compiled by hand. */
const DECEASED_EXPRESSION = '.deceased.exists() and Patient.deceased != false'

const HL7 = 'http://hl7.org/fhir'
const MHD = 'https://profiles.ihe.net/ITI/MHD'
const extension = (guide: string, name: string): string =>
  `extension.where(url='${guide}/StructureDefinition/${name}').value`

/** What IHE's MHD and PDQm add, and the package lacks. */
const IHE_PARAMETERS = (
  [
    {
      resourceType: 'DocumentReference',
      code: 'creation',
      type: 'date',
      expression: 'content.attachment.creation',
    },
    {
      resourceType: 'List',
      code: 'sourceId',
      type: 'token',
      expression: `${extension(MHD, 'ihe-sourceId')}Identifier`,
    },
    {
      resourceType: 'List',
      code: 'designationType',
      type: 'token',
      expression: extension(MHD, 'ihe-designationType'),
    },
    {
      resourceType: 'Patient',
      code: 'mothersMaidenName',
      type: 'string',
      expression: extension(HL7, 'patient-mothersMaidenName'),
    },
  ] as const
).map(({ resourceType, code, type, expression }) => {
  const url =
    resourceType === 'Patient'
      ? `${HL7}/SearchParameter/patient-extensions-Patient-${code}`
      : `${MHD}/SearchParameter/${resourceType}-${code.charAt(0).toUpperCase()}${code.slice(1)}`
  return { base: [resourceType], code, type, expression, url, target: [] }
})

/** Loads the parameters, by resource type and name. One that needs more of FHIRPath is left out. */
export function readSearchParameters(): Map<string, Map<string, SearchParameter>> {
  const readEntries = (file: DefinitionFile): { resource: Definition }[] =>
    JSON.parse(readFileSync(definitionPath(file), 'utf8')).entry
  const files = ['search-parameters.json', 'search-parameters-uscore.json'] as const
  const entries = files.flatMap(readEntries)
  const byType = new Map<string, Map<string, SearchParameter>>()
  for (const resource of [...entries.map((each) => each.resource), ...IHE_PARAMETERS]) {
    const { code: name, type, url: definition, base, expression = '', target = [] } = resource
    if (type === 'composite' || type === 'special' || name === 'phonetic') continue
    const parts = expression.split('|').map((part) => part.trim().replace(/^\(/, ''))
    for (const resourceType of base) {
      const paths = compilePathsOf(resourceType, parts)
      if (paths === undefined) continue
      const targets = name === 'patient' ? ['Patient'] : target
      if (!byType.has(resourceType)) byType.set(resourceType, new Map())
      byType.get(resourceType)!.set(name, { name, type, definition, paths, targets })
    }
  }
  return byType
}

/**
 * Compiles those alternatives of an expression that apply to one resource type. Undefined if there
 * is none, or if one cannot be compiled.
 */
function compilePathsOf(
  resourceType: string,
  alternatives: readonly string[],
): Step[][] | undefined {
  // One that starts with an element's name, in lower case, applies to every type.
  const paths = alternatives
    .map((each) => (/^[a-z]/.test(each) ? `${resourceType}.${each}` : each))
    .filter((each) => each.startsWith(`${resourceType}.`))
    .map((each) => compilePath(each.slice(resourceType.length)))
  return paths.length > 0 && paths.every((path) => path !== undefined) ? paths : undefined
}

/** Compiles a FHIRPath expression to steps. Returns undefined if it uses anything but `STEP`. */
function compilePath(expression: string): Step[] | undefined {
  if (expression === DECEASED_EXPRESSION)
    return [({ deceasedBoolean, deceasedDateTime }) => Boolean(deceasedBoolean ?? deceasedDateTime)]
  // US Core's paths end at the bare code, which has neither a system nor a display, so stop above it.
  const steps = expression.replace(/\.value(?:\.coding)?\.code$/, '.value')
  if (steps.replaceAll(STEP, '') !== '') return undefined
  return [...steps.matchAll(STEP)].map(([, key, wanted, target, name, choice = '']): Step => {
    if (key) return (value) => (value[key] === wanted ? value : undefined)
    // A reference that states no type may be of the wanted one, so it passes.
    if (target) return (value) => ((statedType(value) ?? target) === target ? value : undefined)
    return `${name}${choice.charAt(0).toUpperCase()}${choice.slice(1)}`
  })
}

/** The values that a parameter covers in a resource. */
export function valuesOf({ paths, type }: SearchParameter, resource: unknown): unknown[] {
  const applyStep = (value: unknown, step: Step): readonly unknown[] => {
    const object = asObject(value)
    if (object === undefined) return []
    if (typeof step !== 'string') return asList(step(object))
    return asList(object[step] ?? CHOICES[type].flatMap((choice) => object[step + choice] ?? []))
  }
  return paths.flatMap((path) =>
    path.reduce<unknown[]>(
      (values, step) => values.flatMap((each) => applyStep(each, step)),
      [resource],
    ),
  )
}

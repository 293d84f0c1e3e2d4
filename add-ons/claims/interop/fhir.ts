/** Finds the resources of a FHIR file, and reads their fields while keeping each field's path. */
import { asList, asObject } from '../../../interop/fhir/json.ts'
import { invalid, type ClaimPosition } from './errors.ts'
import type { Cents, Party } from './model.ts'
import { SYSTEMS } from './systems.ts'
import { parseCents } from './values.ts'

export class Field {
  readonly value: unknown
  readonly place: { readonly field: string }

  constructor(value: unknown, field: string) {
    this.value = value ?? undefined
    this.place = { field }
  }

  get exists(): boolean {
    return this.value !== undefined
  }

  /** The field at `a.b.c`, through the first item of each list. */
  at(path: string): Field {
    const step = (value: unknown, key: string): unknown => asObject(asList(value)[0])?.[key]
    return new Field(path.split('.').reduce(step, this.value), `${this.place.field}.${path}`)
  }

  list(path: string): Field[] {
    const { value, place } = this.at(path)
    return asList(value).map((item, index) => new Field(item, `${place.field}[${index}]`))
  }

  /** The first text at any of the paths. */
  text(...paths: readonly string[]): string {
    const texts = paths.map((path) => this.at(path).string)
    return texts.find(Boolean) ?? ''
  }

  get string(): string {
    const [value] = asList(this.value)
    return typeof value === 'string' || typeof value === 'number' ? String(value).trim() : ''
  }

  /** The value of a Money or a Quantity. */
  amount(parse: (text: string, place: ClaimPosition) => number = parseCents): Cents | undefined {
    const { string, place } = this.at('value')
    return this.exists ? parse(string, place) : undefined
  }
}

/** The resource that a Reference names, or an absent field. */
export type Resolve = (reference: Field) => Field

/** Keeps amounts as the text that the file has. */
const keepDecimals = (key: string, value: unknown, context?: { source?: string }): unknown =>
  key === 'value' && typeof value === 'number' ? (context?.source ?? String(value)) : value

function parse(text: string): unknown[] {
  const isNdjson = /^\{.*\}[ \t]*[\r\n]+\{/.test(text)
  const parts = isNdjson ? text.split(/[\r\n]+/).filter((line) => line.trim() !== '') : [text]
  return parts.flatMap((part, index) => {
    try {
      return JSON.parse(part, keepDecimals) as unknown
    } catch (error) {
      // The parser's message quotes the file.
      const line = isNdjson ? index + 1 : /\(line (\d+)/.exec((error as Error).message)?.[1]
      const field = line === undefined ? 'the file' : `line ${line}`
      throw invalid({ field }, 'is not complete, well-formed JSON')
    }
  })
}

/** The resources of JSON or NDJSON, with those in Bundles, each with a resolver of its references. */
export function resourcesOf(text: string): { resource: Field; resolve: Resolve }[] {
  const byUrl = new Map<string, Field>()
  const resources: Field[] = []
  const add = (resource: Field, url: string): void => {
    const type = resource.text('resourceType')
    for (const entry of type === 'Bundle' ? resource.list('entry') : [])
      add(entry.at('resource'), entry.text('fullUrl'))
    resources.push(resource)
    byUrl.set(`${type}/${resource.text('id')}`, resource)
    if (url !== '') byUrl.set(url, resource)
  }
  parse(text).forEach((value, index, { length }) => {
    const type = new Field(value, '').text('resourceType')
    const name = /^(?:Bundle|Claim|ClaimResponse)$/.test(type) ? type : 'Resource'
    add(new Field(value, length === 1 ? name : `${name}[${index}]`), '')
  })
  return resources.map((resource) => {
    const contained = new Map(
      resource.list('contained').map((each) => [`#${each.text('id')}`, each]),
    )
    const resolve: Resolve = (reference) => {
      const url = reference.text('reference').replace(/\/_history\/[^/]*$/, '')
      const relative = url.split('/').slice(-2).join('/')
      return contained.get(url) ?? byUrl.get(url) ?? byUrl.get(relative) ?? new Field(undefined, '')
    }
    return { resource, resolve }
  })
}

export function partyOf(reference: Field, resolve: Resolve): Party {
  const target = resolve(reference)
  const identifiers = [...reference.list('identifier'), ...target.list('identifier')]
  const identifier =
    identifiers.find((each) => each.text('system') === SYSTEMS.npi) ?? identifiers[0]
  const person = `${target.text('name.given')} ${target.text('name.family')}`.trim()
  return {
    id:
      identifier?.text('value') ||
      reference
        .text('reference')
        .split(/[/:|#]/)
        .at(-1)!,
    name: target.text('name', 'name.text') || person || reference.text('display'),
  }
}

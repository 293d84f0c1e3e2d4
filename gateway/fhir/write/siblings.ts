/** Finds the write of the same request that a reference names. */
import { asText } from '../../../interop/fhir/json.ts'
import { localName } from '../../../interop/fhir/references.ts'
import { identifiersOf, parseSearch, searchName } from '../../../interop/fhir/search.ts'
import { isLedgerId } from '../ids.ts'
import { type Write } from './write.ts'

/** `Type?identifier=system|value` for each identifier that means something outside its sender. */
export const identifierNames = ({ type, resource }: Write): string[] =>
  identifiersOf(resource['identifier'])
    .filter(({ system }) => system !== '')
    .map((identifier) => searchName(type, identifier))

/** The same spelling of a search, if it asks for one such identifier and nothing else. */
export function identifierNameOf(search: string): string | undefined {
  const { type = '', identifiers: [identifier] = [] } = parseSearch(search) ?? {}
  const isPlain = identifier !== undefined && identifier.system !== '' && !search.includes('&')
  return isPlain ? searchName(type, identifier) : undefined
}

/** Whether the condition of a write only repeats one of the resource's own identifiers. */
export const isOwnIdentifier = (write: Write): boolean =>
  identifierNames(write).includes(identifierNameOf(`${write.type}?${write.condition}`) ?? '')

/** One spelling of a write's condition. It leaves out the patient, whom the chart stands for. */
export function conditionNameOf({ type, condition }: Write): string | undefined {
  if (condition === undefined) return undefined
  const parameters = [...new URLSearchParams(condition)]
    .filter(([name]) => name !== 'patient' && name !== 'subject')
    .map(([name, value]) => `${name}=${value}`)
  return `${type}?${parameters.sort().join('&')}`
}

export class Siblings {
  readonly #base: string
  readonly #byName = new Map<string, Write>()

  /** `base` is this server's base URL. */
  constructor(writes: readonly Write[], base: string) {
    this.#base = `${base}/`
    const add = (name: string | undefined, write: Write): void => {
      if (name !== undefined && !this.#byName.has(name)) this.#byName.set(name, write)
    }
    for (const write of writes) {
      add(write.fullUrl && this.relative(write.fullUrl), write)
      add(write.id && `${write.type}/${write.id}`, write)
    }
    for (const write of writes) {
      // A create ignores the id. A server id in it still means the record that was copied.
      const id = asText(write.resource['id'])
      if (id !== undefined && !isLedgerId(id)) {
        add(`${write.type}/${id}`, write)
        add(`urn:uuid:${id}`, write)
      }
      add(write.fullUrl && localName(write.fullUrl), write)
      add(write.standsFor, write)
      add(write.condition && `${write.type}?${write.condition}`, write)
      for (const name of identifierNames(write)) add(name, write)
    }
  }

  relative(reference: string): string {
    return reference.startsWith(this.#base) ? reference.slice(this.#base.length) : reference
  }

  find(reference: string): Write | undefined {
    const name = this.relative(reference).replace(/\/_history\/[^/]+$/, '')
    return this.#byName.get(name) ?? this.#byName.get(identifierNameOf(name) ?? name)
  }
}

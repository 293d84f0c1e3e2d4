/** Joins the two ways to name a stored resource: by its record id, and by the id of its sender. */
import type { RememberedResource } from '../custodian/patient-file.ts'
import type { PlannedResource } from '../interop/fhir/plan.ts'
import { localName } from '../interop/fhir/references.ts'
import { toHex } from '../primitives/bytes.ts'

const ENDS_IN_RECORD_ID = /(?:^| )[A-Z][A-Za-z]*\/([0-9a-f]{64})$/
/** Some cited names have a word in front, as in "labelled Encounter/7". */
const QUALIFIER = /^[a-z]+ /

/** The id at the end of a name such as `Condition/ID`, if it has the form of a record id. */
export const recordIdIn = (name: string): string | undefined => ENDS_IN_RECORD_ID.exec(name)?.[1]

export const entryKeyIn = (name: string): string | undefined => recordIdIn(name)?.slice(0, 32)

export class RecordNames {
  readonly #resources: readonly RememberedResource[]
  #byKey: Map<string, RememberedResource[]> | undefined

  constructor(resources: readonly RememberedResource[]) {
    this.#resources = resources
  }

  /** A cited name and, if it holds a record id, the same with each other name of that record. */
  spellings(name: string): string[] {
    const qualifier = QUALIFIER.exec(name)?.[0] ?? ''
    const others = this.#named(name).flatMap(ownNames)
    return [...new Set([name, ...others.map((other) => qualifier + other)])]
  }

  /** A rule that names a record by its sender's id must still hold where the record id is used. */
  withFormerNames(resource: PlannedResource): PlannedResource {
    const otherNames = { ...resource.otherNames }
    const add = (name: string, record: string): void => {
      const former = this.#named(record).filter((each) => recordIdIn(each.name) === undefined)
      if (former.length === 0) return
      otherNames[name] = [...new Set([...(otherNames[name] ?? []), ...former.flatMap(tagNames)])]
    }
    add(`${resource.resourceType}/${resource.id}`, resource.name)
    for (const cited of resource.cites) add(cited.replace(QUALIFIER, ''), cited)
    return Object.keys(otherNames).length === 0 ? resource : { ...resource, otherNames }
  }

  #named(name: string): readonly RememberedResource[] {
    const key = entryKeyIn(name)
    if (key === undefined) return []
    if (this.#byKey === undefined) {
      this.#byKey = new Map()
      for (const resource of this.#resources) {
        for (const each of resource.keys.map(toHex))
          this.#byKey.set(each, [...(this.#byKey.get(each) ?? []), resource])
      }
    }
    return this.#byKey.get(key) ?? []
  }
}

/** The last part of a stable name such as "Patient/7 Condition/3". */
const lastName = ({ name }: RememberedResource): string =>
  name.includes('?identifier=') ? name : localName(name.slice(name.lastIndexOf(' ') + 1))

/** Without identifiers, which several resources may share. */
const ownNames = (resource: RememberedResource): string[] => [
  lastName(resource),
  ...resource.citedAs.filter((name) => !QUALIFIER.test(name) && !name.includes('?')),
]

/** The values of its `instance` tag: `Type/id` or, without an id, the `fullUrl`. */
function tagNames(resource: RememberedResource): string[] {
  const [key] = resource.citedAs.filter((name) => !QUALIFIER.test(name))
  return [lastName(resource), ...(key === undefined ? [] : [key])]
}

/** Joins the two ways to name a stored resource: by its record id, and by the id of its sender. */
import { entryKeyIn, lastName, QUALIFIER, recordIdIn } from '../../custodian-api/labels/names.ts'
import type { RememberedResource } from '../../custodian-api/patients/patient-file.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { toHex } from '../../primitives/bytes.ts'

export { entryKeyIn, recordIdIn }

export class RecordNames {
  readonly #resources: readonly RememberedResource[]
  #byKey: Map<string, RememberedResource[]> | undefined

  constructor(resources: readonly RememberedResource[]) {
    this.#resources = resources
  }

  /**
   * Adds the senders' names of a resource, and of those that it cites, to its `otherNames`. A rule
   * that names a record by its sender's id must still hold where the record id is used.
   */
  withFormerNames(resource: PlannedResource): PlannedResource {
    const otherNames = { ...resource.otherNames }
    const add = (name: string, record: string): void => {
      const former = this.#findByRecordId(record).filter(
        (each) => recordIdIn(each.name) === undefined,
      )
      if (former.length === 0) return
      otherNames[name] = [...new Set([...(otherNames[name] ?? []), ...former.flatMap(tagNames)])]
    }
    add(`${resource.resourceType}/${resource.id}`, resource.name)
    for (const cited of resource.cites) add(cited.replace(QUALIFIER, ''), cited)
    return Object.keys(otherNames).length === 0 ? resource : { ...resource, otherNames }
  }

  /** Finds the remembered resources of the record that a name such as `Type/recordId` means. */
  #findByRecordId(name: string): readonly RememberedResource[] {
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

/** The values of its `instance` tag: `Type/id` or, without an id, the `fullUrl`. */
function tagNames(resource: RememberedResource): string[] {
  const [key] = resource.citedAs.filter((name) => !QUALIFIER.test(name))
  return [lastName(resource), ...(key === undefined ? [] : [key])]
}

// Validates resources against base FHIR R4. Profiles, and the definitions of extensions, are not
// checked. The definitions and the FHIRPath engine are Medplum's. Its validator is not used: it
// ignores required bindings, accepts times without a zone, and recurses without a limit.
import type { Issue } from './issue.ts'

export type { Issue }

export interface Validator {
  /**
   * The issues of parsed JSON, with at most 100 errors. A resource is valid if none is an error.
   * The resources in a Bundle are checked too. `takesLongIds` allows a resource id of up to 255
   * characters, because Epic's are longer than the 64 of R4.
   */
  validate(resource: unknown, options?: { readonly takesLongIds: boolean }): Issue[]
}

let loading: Promise<Validator> | undefined

/** Loads the definitions on the first call. Importing this module costs nothing. */
export function loadValidator(): Promise<Validator> {
  loading ??= load().catch((error: unknown) => {
    loading = undefined
    throw error
  })
  return loading
}

async function load(): Promise<Validator> {
  const [{ Definitions }, { Walk }] = await Promise.all([
    import('./definitions.ts'),
    import('./walk.ts'),
  ])
  const definitions = await Definitions.load()
  return {
    validate(resource, options) {
      const walk = new Walk(definitions, options?.takesLongIds)
      walk.resource(resource)
      return walk.issues
    },
  }
}

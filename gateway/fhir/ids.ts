/** The forms of the FHIR API's ids (docs/integrators/fhir-api.md). */
import { IMPORTER } from '../../institution/charts/record-lookup.ts'

/** The source of the records that the FHIR API writes, from which their ids are derived. */
export const SOURCE = { ...IMPORTER, value: 'FHIR gateway' } as const

/** An account id or a record id in hex. */
export const isLedgerId = (id: string): boolean => /^[0-9a-f]{64}$/.test(id)

/**
 * Whether the gateway accepts a text as an id. FHIR's grammar allows `.` and `..`, but in a URL
 * they would name another path. It allows only 64 characters, but Epic sends more.
 */
export const isFhirId = (id: string): boolean => /^(?!\.\.?$)[A-Za-z0-9.-]{1,255}$/.test(id)

/**
 * Returns the first 16 bytes, in hex, of the account that an id belongs to. A record's id ends in
 * them.
 */
export const prefixOf = (type: string, id: string): string =>
  type === 'Patient' ? id.slice(0, 32) : id.slice(32)

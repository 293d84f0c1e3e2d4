/** Reads the link with which a hospital's own system names a patient: `#/chart?system=…&number=…`. */

export interface LinkedNumber {
  readonly number: string
  /** A bare number could be one patient's record number, and another's at the laboratory. */
  readonly system: string
}

const VALUE_MAX = 200
/** The search index lists the numbers of every system under this one too. */
const ANY_SYSTEM = 'urn:stele:own-number'
/** A bar would end the system, and U+FFFD stands for bytes that were not UTF-8. */
const FORBIDDEN = /[|\p{Cc}\uFFFD]/u

const isValue = (value: string): boolean =>
  value.length <= VALUE_MAX && /[\p{L}\p{N}]/u.test(value) && !FORBIDDEN.test(value)

/**
 * Undefined if the link is malformed. Nothing is guessed: with a missing, misspelt or repeated
 * parameter, the rest of the link could name another patient.
 */
export function parseChartLink(fragment: string): LinkedNumber | undefined {
  const [, query] = /^#\/chart\?(.*)$/s.exec(fragment) ?? []
  const values = new Map<string, string>()
  for (const [name, value] of new URLSearchParams(query)) {
    const isKnown = name === 'number' || name === 'system'
    if (!isKnown || values.has(name) || !isValue(value)) return undefined
    values.set(name, value.trim())
  }
  const number = values.get('number')
  const system = values.get('system')
  if (number === undefined || system === undefined || system === ANY_SYSTEM) return undefined
  return { number, system: systemUri(system) }
}

/** HL7 v2 systems name an issuer by its bare OID. */
export const systemUri = (written: string): string =>
  written.replace(/^(?=\d+(?:\.\d+)+$)/, 'urn:oid:')

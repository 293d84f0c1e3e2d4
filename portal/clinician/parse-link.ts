/** Reads the link with which a hospital's own system names a patient: `#/chart?system=…&number=…`. */

export interface LinkedNumber {
  readonly number: string
  /** Without it, the number is a record number of the hospital that serves the portal. */
  readonly system?: string
}

const VALUE_MAX = 200
/** A bar would end the system, and U+FFFD stands for bytes that were not UTF-8. */
const FORBIDDEN = /[|\p{Cc}\uFFFD]/u

const isValue = (value: string): boolean =>
  value.length <= VALUE_MAX && /[\p{L}\p{N}]/u.test(value) && !FORBIDDEN.test(value)

/**
 * Undefined if the link is malformed. Nothing is guessed: with a misspelt, empty or repeated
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
  if (number === undefined) return undefined
  return system === undefined ? { number } : { number, system: systemUri(system) }
}

/** HL7 v2 systems name an issuer by its bare OID. */
export const systemUri = (written: string): string =>
  written.replace(/^(?=\d+(?:\.\d+)+$)/, 'urn:oid:')

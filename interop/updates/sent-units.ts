/** A Quantity whose unit the converter has named or coded keeps the sender's unit in extensions. */
import { isObject, listOf, textAt } from '../../clinical/json.ts'
import type { Resource } from './view.ts'

const UNIT_URI = 'urn:stele:unit-as-sent'
const CODE_URI = 'urn:stele:unit-code-as-sent'

export interface SentUnit {
  readonly name: string
  /** In UCUM. */
  readonly code: string | undefined
}

export const sentUnitExtensions = ({ name, code }: SentUnit): Resource[] => [
  { url: UNIT_URI, valueString: name },
  ...(code ? [{ url: CODE_URI, valueString: code }] : []),
]

/** Gives each Quantity within a value the sender's unit back, as earlier releases stored it. */
export function withSentUnits<T>(value: T): T {
  return hasSentUnit(value) ? (restoreUnits(value) as T) : value
}

function hasSentUnit(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return value === UNIT_URI
  return Object.values(value).some(hasSentUnit)
}

/** Reads the sender's unit from a Quantity's extensions. The name is empty if they hold none. */
function readSentUnit(extensions: unknown): SentUnit {
  const read = (url: string): string => {
    const found = listOf(extensions).find((each) => textAt(each, 'url') === url)
    return textAt(found, 'valueString')
  }
  return { name: read(UNIT_URI), code: read(CODE_URI) || undefined }
}

function restoreUnits(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSentUnits)
  if (!isObject(value)) return value
  const { extension, unit: _unit, system: _system, code: _code, ...amount } = value
  const { name: unit, code } = readSentUnit(extension)
  if (unit) return { ...amount, unit, ...(code && { system: 'http://unitsofmeasure.org', code }) }
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [name, withSentUnits(each)]),
  )
}

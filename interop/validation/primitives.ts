// Checks the values of FHIR's primitive types.
import { narrativeFault } from './narrative.ts'

/**
 * Returns the rule that a value breaks, as the end of a sentence about its element. Undefined means
 * that the value is valid.
 */
type Check = (value: unknown) => string | undefined

const STRING_LENGTH_MAX = 1024 * 1024
const INTEGER_MAX = 2 ** 31 - 1

const YEAR = String.raw`(?!0000)\d{4}`
const MONTH = '(?:0[1-9]|1[0-2])'
const DAY = String.raw`(?:0[1-9]|[12]\d|3[01])`
const TIME = String.raw`(?:[01]\d|2[0-3]):[0-5]\d:(?:[0-5]\d|60)(?:\.\d+)?`
const ZONE = String.raw`(?:Z|[+-](?:(?:0\d|1[0-3]):[0-5]\d|14:00))`

/** Builds the check of a type that is a JSON string. `fault` adds the type's own rule. */
function text(
  fault: (value: string) => string | undefined = () => undefined,
  lengthMax = STRING_LENGTH_MAX,
): Check {
  return (value) => {
    if (typeof value !== 'string') return 'must be a JSON string'
    if (value === '') return 'must not be an empty string; leave it out'
    return value.length > lengthMax ? `must have at most ${lengthMax} characters` : fault(value)
  }
}

function matching(pattern: RegExp, form: string): Check {
  return text((value) => (pattern.test(value) ? undefined : `must be ${form}`))
}

/** Builds the check of a date type: it must match the pattern, and its day must exist. */
function calendar(pattern: string, form: string): Check {
  const whole = new RegExp(`^${pattern}$`)
  return text((value) => {
    if (!whole.test(value)) return `must be ${form}`
    // Every month has 28 days. A date without a day gives 0 here, and passes too.
    const day = Number(value.slice(8, 10))
    const exists = day <= 28 || new Date(value.slice(0, 10)).getUTCDate() === day
    return exists ? undefined : 'must be a date that exists in the calendar'
  })
}

function integer(min: number): Check {
  return (value) => {
    const isWhole = typeof value === 'number' && Number.isInteger(value)
    if (isWhole && value >= min && value <= INTEGER_MAX) return undefined
    return `must be a whole JSON number from ${min} to ${INTEGER_MAX}`
  }
}

function base64Fault(value: string): string | undefined {
  const withoutSpaces = value.replace(/\s+/g, '')
  const padding = /=*$/.exec(withoutSpaces.slice(-2))![0]
  const data = withoutSpaces.slice(0, withoutSpaces.length - padding.length)
  const isValid = data !== '' && withoutSpaces.length % 4 === 0 && !/[^A-Za-z0-9+/]/.test(data)
  return isValid ? undefined : 'must be base64 with padding'
}

const uri = text(
  (value) => (/\s/.test(value) ? 'must be a URI without white space' : undefined),
  Infinity,
)

/** The check of each primitive type, by the type's name. */
export const PRIMITIVES: ReadonlyMap<string, Check> = new Map<string, Check>(
  Object.entries({
    boolean: (value: unknown) => (typeof value === 'boolean' ? undefined : 'must be true or false'),
    decimal: (value: unknown) => (Number.isFinite(value) ? undefined : 'must be a JSON number'),
    integer: integer(-INTEGER_MAX - 1),
    unsignedInt: integer(0),
    positiveInt: integer(1),
    string: text(),
    markdown: text(),
    code: text((value) =>
      /^\s|\s\s|\s$/.test(value) ? 'must have no leading, trailing or double space' : undefined,
    ),
    id: matching(/^[A-Za-z0-9.-]{1,64}$/, 'an id: 1 to 64 letters, digits, hyphens and dots'),
    uri,
    url: uri,
    canonical: uri,
    oid: matching(/^urn:oid:[0-2](?:\.(?:0|[1-9]\d*))+$/, 'an OID such as urn:oid:1.2.3'),
    uuid: matching(
      /^urn:uuid:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/,
      'urn:uuid: followed by a UUID in lower case',
    ),
    date: calendar(`${YEAR}(?:-${MONTH}(?:-${DAY})?)?`, 'a date: YYYY, YYYY-MM or YYYY-MM-DD'),
    dateTime: calendar(
      `${YEAR}(?:-${MONTH}(?:-${DAY}(?:T${TIME}${ZONE})?)?)?`,
      'a date, or a time with seconds and a zone such as 2024-03-01T09:30:00Z',
    ),
    instant: calendar(
      `${YEAR}-${MONTH}-${DAY}T${TIME}${ZONE}`,
      'a time with seconds and a zone, such as 2024-03-01T09:30:00Z',
    ),
    time: matching(new RegExp(`^${TIME}$`), 'a time of day: hh:mm:ss'),
    base64Binary: text(base64Fault, Infinity),
    xhtml: text(narrativeFault, Infinity),
  }),
)

/** The canonical forms of times, numbers and other values in the event hash. */
import { canonicalLink } from './links.ts'
import { withWebUris } from './vocabulary.ts'

const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d)?(?:[.,](\d+))?(Z|[+-]\d\d:?\d\d)$/i

/** Milliseconds of a time with a zone. As in the reference implementation, a tie rounds to even. */
export function parseTime(text: unknown): number | undefined {
  const match = typeof text === 'string' ? TIME.exec(text.trim()) : null
  if (match === null) return undefined
  const [, day, minute, second = ':00', fraction = '', zone] = match
  const whole = Date.parse(`${day}T${minute}${second}${zone!.toUpperCase()}`)
  // `Date` takes 30 February for a day in March.
  if (Number.isNaN(whole) || !new Date(day!).toISOString().startsWith(day!)) return undefined
  const micros = Number(fraction.slice(0, 6).padEnd(6, '0'))
  return whole + Math.round(micros / 1000) - (micros % 2000 === 500 ? 1 : 0)
}

const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i

/** Any text that reads as a number is hashed as the nearest double, in Python's notation. */
export function canonicalValue(text: string): string {
  const digits = text.replaceAll(/(?<=\d)_(?=\d)/g, '')
  const number = NUMBER.test(digits) ? Number(digits) : NaN
  if (!Number.isFinite(number)) return canonicalLink(withWebUris(text))
  if (Number.isInteger(number)) return BigInt(number).toString()
  if (Math.abs(number) >= 1e-4) return String(number)
  return number.toExponential().replace(/e-(\d)$/, 'e-0$1')
}

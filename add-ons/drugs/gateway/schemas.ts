/** The parameters that several methods for drug tracing share. */
import { Type } from 'typebox'

export const TEXT_LENGTH_MAX = 500

export const text = Type.String({ maxLength: TEXT_LENGTH_MAX, pattern: '\\S' })
export const code = Type.String({ minLength: 1, maxLength: 2048 })
export const digits = Type.String({ pattern: '^\\d{8,14}$' })
export const whole = Type.Integer({ minimum: 0, maximum: 0xffff_ffff })
export const tenths = Type.Integer({ minimum: -2732, maximum: 10_000 })

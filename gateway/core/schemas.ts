/** The parts that the schemas of the gateway's methods share. */
import { Type, type TString } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'

export { CLOSED }

/** Exactly this many bytes, in lowercase hex. */
export const hex = (bytes: number): TString => Type.String({ pattern: `^[0-9a-f]{${2 * bytes}}$` })

/** An id, a hash or a key. */
export const hex32 = hex(32)

/** The parameters of a method that takes none. */
export const nothing = Type.Object({}, CLOSED)
export const dateField = Type.String({ pattern: '^\\d{4}-\\d\\d-\\d\\d$' })
export const textField = Type.String({ pattern: '\\S', maxLength: 256 })

/** Builds the errors for a bad argument of the caller, and for a bad answer of a node. */
import type { SteleError } from '../primitives/error.ts'
import { clientError } from './errors.ts'

export const invalidCall = (path: string, rule: string): SteleError =>
  clientError('CLIENT_CALL_INVALID', { details: { path, rule } })

export const invalidResponse = (field: string, rule: string): SteleError =>
  clientError('CLIENT_RESPONSE_INVALID', { details: { field, rule } })

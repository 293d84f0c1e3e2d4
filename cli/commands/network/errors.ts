import { SteleError } from '../../../primitives/error.ts'
import type { COMMAND_ERRORS } from '../../support/errors.ts'

export const joinError = (code: keyof typeof COMMAND_ERRORS, message: string, details = {}) =>
  new SteleError({ code, message, details })

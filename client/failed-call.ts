/** Reads the contract's reason out of the error of a failed transaction. */
import { errorCode, SteleError } from '../primitives/error.ts'

/** The contract's code if `error` is `CLIENT_TX_FAILED`, else undefined. */
export const resultOf = (error: unknown): string | undefined =>
  error instanceof SteleError && error.code === 'CLIENT_TX_FAILED'
    ? String(error.details['result'])
    : undefined

/** The contract's code for a failed transaction, else the error's own code. */
export function causeOf(error: SteleError): string
export function causeOf(error: unknown): string | undefined
export function causeOf(error: unknown): string | undefined {
  return resultOf(error) ?? errorCode(error)
}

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

/** What a log may say of a failed request: its code, and for a connection where and why it failed. */
export function failureOf(error: unknown): Record<string, string | undefined> {
  // Another member's server can choose all of these, so they are cut short.
  const code = errorCode(error)?.slice(0, 40)
  if (!(error instanceof SteleError) || code !== 'CLIENT_UNREACHABLE') return { code }
  const known = ['node', 'portal', 'system', 'certificate'].filter((key) => error.details[key])
  const fields = known.map((key) => [key, String(error.details[key]).slice(0, 100)])
  return { code, ...Object.fromEntries(fields) }
}

/** Under an older protocol the contract only says that it does not know the call. */
export function explainMissingVote(cause: unknown): never {
  if (resultOf(cause) !== 'CALL_UNKNOWN') throw cause
  throw new SteleError({
    code: 'UPGRADE_VOTE_MISSING',
    message:
      'this network has not switched to a protocol with this call yet; its members must vote with `stele member upgrade`',
    cause,
  })
}

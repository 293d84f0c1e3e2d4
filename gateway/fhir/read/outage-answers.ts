/**
 * Keeps an answer of an outage from saying that something does not exist. It may be at another
 * hospital, or newer than the outage. What is withheld gets the same 503, and so cannot be told apart.
 */
import { errorCode } from '../../../primitives/error.ts'
import { notKeptHere } from '../../core/outage-rules.ts'
import type { RequestReading } from './reading.ts'

/** In an outage, throws a 503 if a search for a patient has found nobody. */
export function requirePatientFound({ context }: RequestReading, count: number): void {
  if (context.outage && count === 0) throw notKeptHere()
}

/** Returns the answer if it rests on a read that the custodian has journalled, and else throws a 503. */
export async function requireJournalled<T>(
  reading: RequestReading,
  answering: Promise<T>,
): Promise<T> {
  const answer = await answering.catch((error: unknown) => {
    throw errorCode(error) === 'GATEWAY_NOT_FOUND' ? notKeptHere() : error
  })
  if (!reading.hasPermit) throw notKeptHere()
  return answer
}

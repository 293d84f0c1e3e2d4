/**
 * Keeps an answer of an outage from saying that something does not exist. It may be at another
 * hospital, or newer than the outage. What is withheld gets the same 503, and so cannot be told apart.
 */
import { errorCode } from '../../../primitives/error.ts'
import { notKeptHere } from '../../core/outage-rules.ts'
import type { RequestReading } from './reading.ts'

/**
 * Throws if a search for a patient has found nobody, and other hospitals could not be asked: a 503
 * in an outage, and a 429 if the day's budget is spent.
 */
export function requirePatientFound(reading: RequestReading, count: number): void {
  if (count > 0) return
  if (reading.context.outage) throw notKeptHere()
  reading.requireEveryLookupMade()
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

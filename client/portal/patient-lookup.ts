/** Finds an institution's patients as people, each with all of her merged accounts. */
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import type { OwnPatient } from './imports.ts'

/** `account` is the one that survived any merge. She `hasJoined` if any of her accounts has keys. */
export interface DeskPatient extends OwnPatient {
  /** The surviving account comes first. */
  readonly accounts: readonly Pick<OwnPatient, 'account' | 'hasJoined'>[]
  /** Former names, and those of her other accounts. */
  readonly otherNames: readonly string[]
  /** The record number of each account that has one. */
  readonly numbers: readonly string[]
  readonly deceased: boolean
}

export interface FoundPatients {
  readonly patients: readonly DeskPatient[]
  /** More patients fit than one answer holds. */
  readonly hasMore: boolean
}

/**
 * For privacy officers, administrators and clerks. `text` is a number, `SYSTEM|VALUE`, an account id,
 * the start of any words of a present or former name, or `NAME born YYYY-MM-DD`.
 */
export const lookUpPatients = (
  client: Client,
  at: PortalAddress,
  text: string,
): Promise<FoundPatients> => callPortalSigned(client, at, 'lookUpPatients', { text })

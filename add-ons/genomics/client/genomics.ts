/** A patient's limits on research with their genome, at one institution. */
import type { Client } from '../../../client/create-client.ts'
import { callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'

export interface GenomeUse {
  /** How many genomic records `stele genome put` has stored for the patient. */
  readonly genomes: number
  /** DUO shorthands, such as `HMB`, `NCU` or `DS=MONDO:0005148`. None: never counted. */
  readonly limits: readonly string[]
  /** The patient set the limits. Otherwise they are from the signed form. */
  readonly isOwnChoice: boolean
  /** A refusal on the ledger keeps the patient out of some or all research. */
  readonly refusesResearch: boolean
  /** How many different Beacon questions looked at the patient, as a carrier or not. */
  readonly questions: number
}

export const getGenomeUse = (
  client: Client,
  at: PortalAddress,
  signal?: AbortSignal,
): Promise<GenomeUse> => callPortalSigned(client, at, 'genome_use', {}, signal && { signal })

/** They hold for every question from the time that this resolves. Safe to repeat. */
export async function setGenomeLimits(
  client: Client,
  at: PortalAddress,
  limits: readonly string[],
): Promise<void> {
  await callPortalSigned(client, at, 'genome_setLimits', { limits })
}

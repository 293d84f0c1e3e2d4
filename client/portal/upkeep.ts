/** What an administrator must look after: packs at risk, backups and certificates. */
import type { RpcBackupStatus, RpcCertificateEnd } from '../../primitives/rpc-types.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

/** Counts the packs of the institution, and those of departed members without a successor. */
export interface PackRisk {
  readonly total: number
  /** Packs that cannot spare a share holder. They include the unreadable ones. */
  readonly withoutSpare: number
  readonly unreadable: number
  /** False while the counts may be too low, because a node is checking its shares or is behind. */
  readonly isComplete: boolean
}

/** A figure that is unknown is null. */
export interface Upkeep {
  readonly packs: PackRisk | null
  readonly backup: RpcBackupStatus | null
  readonly nodeCertificate: RpcCertificateEnd | null
  readonly gatewayCertificate: RpcCertificateEnd | null
}

/** For the administrators of the institution `at`. */
export const getUpkeep = (
  client: Client,
  at: PortalAddress,
  options?: SignedOptions,
): Promise<Upkeep> => callPortalSigned(client, at, 'upkeepStatus', {}, options)

/**
 * Reports to administrators which encrypted packs of records are short of key shares, when the last
 * good backup was made, and when the TLS certificates expire.
 */
import type { PackRisk, Upkeep } from '../../../client/portal/upkeep.ts'
import { findCertificateEnd } from '../../../host/certificate-expiry.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { RpcCustodyStatus } from '../../../primitives/rpc-types.ts'
import type { GatewayConfig } from '../../config/config.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OwnNode } from '../../core/own-node.ts'
import { nothing } from '../../core/schemas.ts'
import { requireRole } from '../../core/signatures.ts'

const TIMEOUT_MS = 10_000

export function serveUpkeep(api: PortalApi, context: GatewayContext): void {
  api.signed(
    'upkeepStatus',
    nothing,
    async (_params, signer) => {
      requireRole(signer, ['administrator'])
      return gatherUpkeep(context)
    },
    { worksWithoutQuorum: true },
  )
}

async function gatherUpkeep(context: GatewayContext): Promise<Upkeep> {
  const { config, institution, logger, signal } = context
  // We call the node directly, because `OwnNode.ask` would turn the read cache off after a failure,
  // which a status page must not cause.
  const node = context.service(OwnNode).client
  const options = { signal, timeoutMs: TIMEOUT_MS, retries: 0 }
  const asUnknown = (error: unknown): undefined => {
    if (!(error instanceof SteleError)) throw error
    logger.warn({ code: error.code }, 'the node gave no figure for the Network page')
  }
  const [custody, upkeep] = await Promise.all([
    node?.callSigned('custody_status', { consistency: 'local' }, options).catch(asUnknown),
    node?.callSigned('upkeep_status', {}, options).catch(asUnknown),
  ])
  return {
    packs: custody ? countPacksAtRisk(custody, institution.member) : null,
    backup: upkeep?.backup ?? null,
    nodeCertificate: upkeep?.certificate ?? null,
    gatewayCertificate: findCertificateEnd(certificateFiles(config)),
  }
}

/**
 * Counts the packs with no spare key share, or too few. As in the node's metrics, packs whose loss
 * was accepted are left out.
 */
export function countPacksAtRisk(status: RpcCustodyStatus, own: number): PackRisk {
  const isKeptByAnother = (custodian: number): boolean =>
    custodian !== own &&
    status.members.some(({ member, present }) => present && member === custodian)
  const groups = status.groups.filter(({ custodian, lost }) => !lost && !isKeptByAnother(custodian))
  const count = (some: typeof groups): number => some.reduce((sum, { packs }) => sum + packs, 0)
  return {
    total: count(groups),
    withoutSpare: count(groups.filter(({ live, threshold }) => live.length <= threshold)),
    unreadable: count(groups.filter(({ live, threshold }) => live.length < threshold)),
    isComplete: status.checking.length === 0 && !status.isPartial && !status.asOf.stale,
  }
}

const certificateFiles = ({ tls, portal, fhir, file }: GatewayConfig): string[] =>
  [tls, portal?.tls, fhir?.tls]
    .filter((each) => each !== undefined)
    .map(({ certificate }) => file(certificate))

/** Checks that MLLP admits only the senders that the configuration names. */
import { clientsByCertificate } from '../../../gateway/mllp/certificates.ts'
import { findingsOf, type Finding } from './finding.ts'
import type { Site } from './site.ts'

export function checkMllp({ gateway }: Site): Finding[] {
  if (gateway?.mllp === undefined) return []
  const found = findingsOf('mllp')
  const { client, clientCa, certificates } = gateway.mllp
  try {
    clientsByCertificate(gateway, gateway.mllp)
  } catch (error) {
    return [found.failedWith(error)]
  }
  if (certificates !== undefined) return [found.ok('only the listed certificates can send')]
  if (clientCa === undefined) return []
  const text = `any certificate under an authority in ${clientCa} can send as the client ${client}`
  return [found.warn(text, "List the senders' subjects or fingerprints in mllp.certificates.")]
}

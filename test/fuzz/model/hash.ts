// The ledger's domain-separated hash, in hex.
import { createHash } from 'node:crypto'

export function hashOf(name, bytes) {
  const domain = `stele/${name}/v1`
  const prefix = String.fromCodePoint(domain.length) + domain
  return createHash('sha256').update(prefix).update(bytes).digest('hex')
}

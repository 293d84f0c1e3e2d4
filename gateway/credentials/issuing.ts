/** Issues anonymous credentials to the institution's staff, for today and tomorrow. */
import { getDirectories } from '../../client/actions/staff/get-directories.ts'
import { readParameters } from '../../contracts/membership/members.ts'
import { policyInForce } from '../../contracts/policy/in-force.ts'
import { principalOf } from '../../contracts/policy/principal.ts'
import type { Reader } from '../../contracts/index.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ATTRIBUTES, attributeValues } from '../../primitives/calls/attributes.ts'
import { SLOTS } from '../../primitives/calls/credentials.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { knowsSecret, signCredential } from '../../privacy/credentials/credential.ts'
import type { Certified, SecretCommitment } from '../../privacy/credentials/credential.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import type { Signer } from '../core/signatures.ts'
import { badRequest, Refusal } from '../core/refusal.ts'
import { Issuer } from './issuer.ts'

export interface Issued {
  readonly day: number
  readonly values: readonly number[]
  readonly signature: string
}

interface Holder {
  readonly commitment: string
  readonly lastDay: number
}

const credentialRefused = (message: string): Refusal =>
  new Refusal(403, 'CREDENTIAL_REFUSED', message)

/**
 * Encodes as numbers those attributes of an account that stay certified until the day ends. The
 * standard attributes come first, and then those that the policy declares. 0 means none.
 */
function certifiedOn(reader: Reader, account: Uint8Array, day: number): Certified {
  const declared = policyInForce(reader, readParameters(reader)).policy.attributes
  const timeMs = BigInt((day + 1) * DAY_MS - 1)
  const attributes = principalOf({ reader, timeMs, declared, uses: () => true }, account) ?? {}
  const standard = ATTRIBUTES.map((name) => {
    const table = attributeValues(name)
    // An attribute without a table of words is a number already.
    if (table === undefined) return Number(attributes[name] ?? 0)
    return table[attributes[name]!] ?? 0
  })
  // A declared attribute is numbered from 1, by its value's position in the policy's list.
  const custom = declared.map(
    ({ name, values: words }) => words.indexOf(String(attributes[name])) + 1,
  )
  const values = [...standard, ...custom]
  return { account, day, declared, values: Array.from({ length: SLOTS }, (_, i) => values[i] ?? 0) }
}

/**
 * Signs a credential for today and one for tomorrow, each if the signer has a role for all that
 * day. It is bound to her secret, of which the gateway sees only a commitment.
 */
export async function issue(
  context: GatewayContext,
  { account, isOwn, kind }: Signer,
  secret: SecretCommitment,
): Promise<Issued[]> {
  const { client, member } = context.institution
  const { credential: key } = await context.service(Issuer).keys()
  if (!isOwn || !['clinician', 'researcher', 'auditor'].includes(kind))
    throw credentialRefused("only this institution's staff get a credential")
  const [directory] = await getDirectories(client, { members: [member], accounts: [account] })
  if (directory?.staff[0]?.left !== false)
    throw credentialRefused('you must be in the staff directory, so that a vote could name you')
  if (!knowsSecret(secret, account)) throw badRequest('the proof of the secret does not hold')

  const today = Math.floor(Date.now() / DAY_MS)
  const days = await remoteState(client, 'final').read((reader) =>
    [today, today + 1].map((day) => certifiedOn(reader, account, day)),
  )
  const daysWithRole = days.filter(({ values }) => values[ATTRIBUTES.indexOf('role')]! > 0)
  if (daysWithRole.length === 0)
    throw credentialRefused('you have no role that is certified until the day ends')

  // A second secret for the same day would give a second pseudonym, and so a second budget. So her
  // secret may change only after her last credential has expired.
  const holders = await context.store<Holder>('credential-holders', NO_PATIENTS)
  const id = toHex(account)
  const commitment = toHex(secret.commitment)
  await holders.exclusive(id, async () => {
    const before = await holders.get(id)
    const hasLiveCredential = before !== undefined && before.lastDay >= today
    if (hasLiveCredential && before.commitment !== commitment)
      throw credentialRefused('your keys have changed; wait until your last credential has expired')
    await holders.put(id, { commitment, lastDay: today + 1 })
  })
  return daysWithRole.map((certified) => ({
    day: certified.day,
    values: certified.values,
    signature: toHex(signCredential(key, secret.commitment, certified)),
  }))
}

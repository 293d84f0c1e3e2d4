/**
 * Reads and writes a caller's standing on the ledger: whether it is suspended, and its credentials.
 * Those are its role, its licence and read-back, the right to read its own institution's charts.
 */
import { LRUCache } from 'lru-cache'
import { certifyAttribute, decertifyAttribute } from '../../client/actions/identity.ts'
import { addToGroup } from '../../client/actions/staff/staff-groups.ts'
import { groupReference } from '../../client/directives/choices.ts'
import { Rounds } from '../../client/packs/rounds.ts'
import { accounts, attributes } from '../../contracts/identity/accounts.ts'
import { groups } from '../../contracts/identity/groups.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { UNBOUNDED_ROUNDS } from '../../institution/charts/row-rounds.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { LICENCES } from '../../primitives/calls/attributes.ts'
import { groupId, READ_BACK_GROUP } from '../../primitives/calls/directives/directives.ts'
import { SteleError } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import { confirmedAt, type ProvenRows } from '../core/confirmed-rows.ts'
import { barred } from '../core/refusal.ts'
import {
  READ_BACK_VALUE,
  type Certification,
  type CredentialKind,
  type CertifiedCredentials,
} from './certifications.ts'

export interface Standing {
  readonly suspended: boolean
  /** The credentials that this institution has certified for the account, expired or not. */
  readonly held: CertifiedCredentials
  /** The own node's height, if it confirmed the standing. */
  readonly height?: number | undefined
}

const READ_BACK_ID = groupId(groupReference(READ_BACK_GROUP))

/** A standing, and the ledger rows from which it was read. */
interface ProvenStanding {
  readonly standing: Standing
  readonly rows: ProvenRows
}

interface CachedStanding {
  /**
   * Batches concurrent callers, so that they share one proven read. A caller has no input to add to
   * its batch, so the item is `null`.
   */
  readonly proofs: Rounds<null, ProvenStanding>
  last?: ProvenStanding
}

class StandingCache {
  readonly byAccount = new LRUCache<string, CachedStanding>({ max: 10_000 })
}

const ledgerKeysOf = (account: Uint8Array, member: number): Uint8Array[] => [
  accounts.keyOf(account),
  attributes.keyOf(account, 'role', member),
  attributes.keyOf(account, 'licence', member),
  groups.keyOf(account),
]

/**
 * Reads an account's standing, from the cache if the own node confirms that it is unchanged. The
 * read is linearizable: concurrent calls share only a query that is sent after all of them. Throws
 * if the ledger cannot be asked.
 */
export async function readStanding(
  context: GatewayContext,
  account: Uint8Array,
): Promise<Standing> {
  // The own node confirms nothing without a quorum, so an outage has only its final block.
  if (context.outage) return (await proveStanding(context, account)).standing
  const { byAccount } = context.service(StandingCache)
  const cached: CachedStanding = byAccount.get(toHex(account)) ?? {
    proofs: new Rounds(UNBOUNDED_ROUNDS, async (callers) => {
      const proven = await proveStanding(context, account)
      return callers.map(() => proven)
    }),
  }
  byAccount.set(toHex(account), cached)
  const { last } = cached
  if (last !== undefined) {
    const height = await confirmedAt(context, last.rows)
    // The node gives a height only if it confirms that the cached rows are unchanged.
    if (height !== undefined) return { ...last.standing, height }
  }
  // Nothing is cached, or the node did not confirm it. So join the next batch, with an empty item
  // (`null`) of 0 bytes, and cache what that batch reads.
  cached.last = await cached.proofs.join(null, 0)
  return cached.last.standing
}

/** Throws unless the clinician has an active licence, which she needs to add to a chart. */
export async function requireLicence(context: GatewayContext, account: Uint8Array): Promise<void> {
  const { licence } = (await readStanding(context, account)).held
  if (licence?.value !== LICENCES.active || licence.untilMs <= Date.now())
    throw barred('licence', 'the clinician has no active licence')
}

/** Reads the standing from the ledger, with proofs. Throws if the account is unknown. */
async function proveStanding(
  { institution: { client, member }, signal }: GatewayContext,
  account: Uint8Array,
): Promise<ProvenStanding> {
  const state = remoteState(client, 'linearizable', { signal })
  const rows = await state.read((reader) => ({
    values: ledgerKeysOf(account, member).map(
      (key) => [toHex(key), state.view.get(key)?.slice()] as const,
    ),
    account: reader.get(accounts, account),
    role: reader.get(attributes, account, 'role', member),
    licence: reader.get(attributes, account, 'licence', member),
    readBack: reader.get(groups, account)?.find(({ group }) => equalBytes(group, READ_BACK_ID)),
  }))
  if (rows.account === undefined) {
    throw new SteleError({
      code: 'GATEWAY_UNAVAILABLE',
      message: "the node does not know the caller's account",
      details: { account: toHex(account) },
      retryable: true,
    })
  }
  const { role, licence, readBack } = rows
  const standing = {
    suspended: rows.account.suspended,
    held: {
      role: role && { value: role.value, untilMs: Number(role.until) },
      licence: licence && { value: licence.value, untilMs: Number(licence.until) },
      readBack: readBack && { value: READ_BACK_VALUE, untilMs: Number(readBack.until) },
    },
  }
  return { standing, rows: new Map(rows.values) }
}

/** Certifies a role, licence or read-back, or withdraws it if `certification` is undefined. */
export async function writeCredential(
  { institution: { client } }: GatewayContext,
  account: Uint8Array,
  credential: CredentialKind,
  certification: Certification | undefined,
): Promise<void> {
  if (credential === 'readBack') {
    // Read-back is the membership of a group, which an end time of 0 withdraws.
    const untilMs = certification?.untilMs ?? 0
    await addToGroup(client, { account, group: READ_BACK_GROUP, untilMs })
  } else if (certification === undefined) {
    await decertifyAttribute(client, { account, attribute: credential })
  } else {
    await certifyAttribute(client, { account, attribute: credential, ...certification })
  }
}

/**
 * Reads and writes a caller's standing on the ledger: suspension, role, licence and read-back.
 *
 * Read-back is a client's right to read its own institution's charts. A fact is one of the three
 * things that can be certified: role, licence or read-back.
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
import { MEMBER, type Certification, type Fact, type Held } from './certifications.ts'

export interface Standing {
  readonly suspended: boolean
  /** Only what this institution has certified, whether or not it has expired. */
  readonly held: Held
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
  /** Lets concurrent callers share one proven read. */
  readonly proofs: Rounds<null, ProvenStanding>
  last?: ProvenStanding
}

class Standings {
  readonly byAccount = new LRUCache<string, CachedStanding>({ max: 10_000 })
}

const keysOf = (account: Uint8Array, member: number): Uint8Array[] => [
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
  const { byAccount } = context.service(Standings)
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
    if (height !== undefined) return { ...last.standing, height }
  }
  cached.last = await cached.proofs.join(null, 0)
  return cached.last.standing
}

/** Throws unless the clinician has an active licence, which she needs to add to a chart. */
export async function requireLicence(context: GatewayContext, account: Uint8Array): Promise<void> {
  const { licence } = (await readStanding(context, account)).held
  if (licence?.value !== LICENCES.active || licence.untilMs <= Date.now())
    throw barred('licence', 'the clinician has no active licence')
}

async function proveStanding(
  { institution: { client, member }, signal }: GatewayContext,
  account: Uint8Array,
): Promise<ProvenStanding> {
  const state = remoteState(client, 'linearizable', { signal })
  const rows = await state.read((reader) => ({
    values: keysOf(account, member).map(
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
      readBack: readBack && { value: MEMBER, untilMs: Number(readBack.until) },
    },
  }
  return { standing, rows: new Map(rows.values) }
}

/** Certifies a role, licence or read-back, or withdraws it if `certification` is undefined. */
export async function writeFact(
  { institution: { client } }: GatewayContext,
  account: Uint8Array,
  fact: Fact,
  certification: Certification | undefined,
): Promise<void> {
  if (fact === 'readBack') {
    const untilMs = certification?.untilMs ?? 0
    await addToGroup(client, { account, group: READ_BACK_GROUP, untilMs })
  } else if (certification === undefined) {
    await decertifyAttribute(client, { account, attribute: fact })
  } else {
    await certifyAttribute(client, { account, attribute: fact, ...certification })
  }
}

/** Reads and writes what the ledger says about a caller's account. */
import { LRUCache } from 'lru-cache'
import { certifyAttribute, decertifyAttribute } from '../../client/actions/identity.ts'
import { addToGroup } from '../../client/actions/staff-groups.ts'
import { groupReference } from '../../client/directives/choices.ts'
import { Rounds } from '../../client/packs/rounds.ts'
import { accounts, attributes } from '../../contracts/identity/accounts.ts'
import { groups } from '../../contracts/identity/groups.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { groupId, READ_BACK_GROUP } from '../../primitives/calls/directives.ts'
import { SteleError } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import { OwnNode } from '../core/own-node.ts'
import { MEMBER, type Certification, type Fact, type Held } from './certifications.ts'

export interface Standing {
  readonly suspended: boolean
  /** Only what this institution has certified, whether or not it has expired. */
  readonly held: Held
  /** The own node's height, if it confirmed the standing. */
  readonly height?: number | undefined
}

const READ_BACK_ID = groupId(groupReference(READ_BACK_GROUP))

interface Proven {
  readonly standing: Standing
  /** The rows that it rests on, in hex. */
  readonly values: readonly (string | null)[]
}

/** The number of open requests bounds the queue. */
const SHARING = {
  itemsMax: Infinity,
  bytesMax: Infinity,
  waitingMax: Infinity,
  runningMax: Infinity,
  patienceMs: 250,
} as const

class Standings {
  readonly byAccount = new LRUCache<string, Rounds<null, Standing>>({ max: 10_000 })
}

const keysOf = (account: Uint8Array, member: number): Uint8Array[] => [
  accounts.keyOf(account),
  attributes.keyOf(account, 'role', member),
  attributes.keyOf(account, 'licence', member),
  groups.keyOf(account),
]

/**
 * Includes every block that was committed before the call: concurrent calls share only a question
 * that is asked after all of them. Throws if the ledger cannot be asked.
 */
export function readStanding(context: GatewayContext, account: Uint8Array): Promise<Standing> {
  const { byAccount } = context.service(Standings)
  const rounds = byAccount.get(toHex(account)) ?? roundsOf(context, account)
  byAccount.set(toHex(account), rounds)
  return rounds.join(null, 0)
}

/** The rows are proven again only if they have changed. */
function roundsOf(context: GatewayContext, account: Uint8Array): Rounds<null, Standing> {
  const keys = keysOf(account, context.institution.member).map((key) => toHex(key))
  const confirmedAt = async ({ values }: Proven): Promise<number | undefined> => {
    const now = await context
      .service(OwnNode)
      .ask((node, options) => node.callSigned('visit_rows', { keys }, options))
    return values.every((value, at) => value === now?.values[at]) ? now?.height : undefined
  }
  let last: Proven | undefined
  return new Rounds<null, Standing>(SHARING, async (callers) => {
    const known = last
    const height = known && (await confirmedAt(known))
    const proven = known && height !== undefined ? known : await proveStanding(context, account)
    last = proven
    return callers.map(() => ({ ...proven.standing, height }))
  })
}

async function proveStanding(
  { institution: { client, member }, signal }: GatewayContext,
  account: Uint8Array,
): Promise<Proven> {
  const state = remoteState(client, 'linearizable', { signal })
  const rows = await state.read((reader) => ({
    values: keysOf(account, member).map((key) => state.view.get(key)),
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
  return { standing, values: rows.values.map((value) => (value ? toHex(value) : null)) }
}

/** Undefined removes the fact. */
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

/**
 * Refuses a client with `readBack` until the governance key has approved its account. Read-back
 * lets a system read the institution's own patients without a consent.
 */
import { listReadBack } from '../../client/actions/staff/read-back.ts'
import { toHex } from '../../primitives/bytes.ts'
import { allowsReadBack } from '../../primitives/calls/read-back.ts'
import { errorCode } from '../../primitives/error.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import type { GatewayContext } from '../core/context.ts'
import { OwnNode } from '../core/own-node.ts'
import { Refusal } from '../core/refusal.ts'

/**
 * How long a check is cached. After a withdrawal the ledger refuses records at once, but trails and
 * consents may still be served for this long.
 */
const APPROVAL_CACHE_MS = 2_000

const REASONS: Readonly<Record<string, string>> = {
  unapproved: 'its account is not approved',
  withdrawn: "its account's approval was withdrawn",
  'keys-changed': 'its account has a key that was not approved',
}

export class ReadBackApprovals {
  readonly #context: GatewayContext
  readonly #checks = new Map<string, { askedAtMs: number; passed: Promise<void> }>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Throws `GATEWAY_FORBIDDEN` unless the account is approved. Concurrent requests share a check.
   */
  async require(account: Uint8Array): Promise<void> {
    const id = toHex(account)
    const askedAtMs = performance.now()
    const last = this.#checks.get(id)
    if (last && askedAtMs - last.askedAtMs < APPROVAL_CACHE_MS) return last.passed
    const passed = this.#check(account).catch((error: unknown) => {
      this.#checks.delete(id)
      throw error
    })
    this.#checks.set(id, { askedAtMs, passed })
    return passed
  }

  async #check(account: Uint8Array): Promise<void> {
    if (await this.#context.service(OwnNode).rows.confirmsReadBack(toHex(account))) return
    await requireApproval(this.#context, account)
  }
}

/** Asks a node whether the account is approved, and throws `GATEWAY_FORBIDDEN` with the reason if not. */
export async function requireApproval(context: GatewayContext, account: Uint8Array): Promise<void> {
  const reason = await reasonToRefuse(context, account)
  if (reason === undefined) return
  const command = `stele identity read-back approve --account ${toHex(account)} --config custodian.yaml --governance governance.json`
  throw new Refusal(
    403,
    'GATEWAY_FORBIDDEN',
    `this client has readBack, but ${reason}; the operator must run \`${command}\``,
    { needsApproval: true },
  )
}

async function reasonToRefuse(
  { institution }: GatewayContext,
  account: Uint8Array,
): Promise<string | undefined> {
  try {
    const { protocol, items } = await listReadBack(institution.client, { account })
    const standing = items[0]?.standing ?? 'unapproved'
    const isAllowed = protocol < AUTHORITY_PROTOCOL || allowsReadBack(standing)
    return isAllowed ? undefined : REASONS[standing]
  } catch (error) {
    // A node of release 0.2.0 answers only while the network runs protocol 2, which needs no
    // approval.
    if (errorCode(error) === 'RPC_METHOD_UNKNOWN') return undefined
    throw error
  }
}

/** Reads what the institution has certified for its staff, and warns before a certification ends. */
import { STAFF_ATTRIBUTES } from '../../../client/portal/staff.ts'
import type { StaffAttribute, StaffMember } from '../../../client/portal/staff.ts'
import { provenAccounts, provenMembers, provenValues } from '../../../client/proven-rows.ts'
import { fetchDirectory } from '../../../client/staff/fetch-directory.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { attributeKey, roleRow } from '../../../primitives/rows/audit-rows.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { attributeValues } from '../../../primitives/calls/attributes.ts'
import { decode } from '../../../primitives/codec.ts'
import type { MetricsRegister } from '../../../primitives/ports.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { isMarked } from '../../auth/certifications.ts'
import type { GatewayContext } from '../../core/context.ts'

const WARNING_MS = 30 * DAY_MS
const SCAN_PAUSE_MS = DAY_MS / 24
const RETRY_MS = 60_000

type Certifications = Pick<StaffMember, StaffAttribute>

export class StaffRenewals {
  readonly #context: GatewayContext
  /** The accounts, in hex, that needed a renewal at the last scan. */
  due: ReadonlySet<string> = new Set()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Returns when the account's first certification expires, if that is within 30 days. The gateway
   * renews its own certifications, so they do not count.
   */
  renewByMs(account: string, certified: Certifications): number | undefined {
    const nowMs = this.#context.institution.client.nowMs()
    const endTimesMs = STAFF_ATTRIBUTES.flatMap((name) => {
      const certification = certified[name]
      if (certification === undefined) return []
      const { value: word, untilMs } = certification
      if (untilMs <= nowMs || untilMs > nowMs + WARNING_MS) return []
      // The gateway never certifies a specialty, so that is always an administrator's.
      if (name === 'specialty') return [untilMs]
      const key = this.#context.secret(`certifications ${account}`)
      const isGatewaysOwn = isMarked(key, name, { value: attributeValues(name)![word]!, untilMs })
      return isGatewaysOwn ? [] : [untilMs]
    })
    return endTimesMs.length === 0 ? undefined : Math.min(...endTimesMs)
  }

  watch(metrics: MetricsRegister): void {
    const gauge = metrics.gauge(
      'stele_gateway_staff_renewals_due',
      'Staff accounts whose role, specialty or licence ends within 30 days',
    )
    let nextScanMs = 0
    this.#context.every('checking staff certifications', RETRY_MS, async () => {
      if (performance.now() < nextScanMs) return
      this.due = await this.#scan()
      nextScanMs = performance.now() + SCAN_PAUSE_MS
      gauge.set(this.due.size)
      if (this.due.size === 0) return
      const fields = { event: 'staff-expiry', accounts: this.due.size }
      this.#context.logger.warn(fields, "certifications end soon; see the portal's Staff page")
    })
  }

  /**
   * Finds the staff accounts that need a renewal, without those that have left or are suspended.
   */
  async #scan(): Promise<Set<string>> {
    const { institution, signal } = this.#context
    const { client, member } = institution
    const { operatorKey } = (await provenMembers(client, [member], { signal })).get(member)!
    const { directory } = await fetchDirectory(client, { member, operatorKey }, { signal })
    const ids = (directory?.staff ?? []).flatMap(({ account, left }) => (left ? [] : [account]))
    const certifiedOf = await readCertified(institution, ids, { signal })
    const expiringAccounts = ids.filter(
      (id) => this.renewByMs(toHex(id), certifiedOf(id)) !== undefined,
    )
    const accounts = await provenAccounts(client, expiringAccounts, { signal })
    return new Set([...accounts].flatMap(([id, { suspended }]) => (suspended ? [] : [id])))
  }
}

/** Reads what this institution has certified for these accounts, expired or not, as a lookup. */
export async function readCertified(
  { client, member }: Institution,
  ids: readonly Uint8Array[],
  options: { readonly signal?: AbortSignal } = {},
): Promise<(account: Uint8Array) => Certifications> {
  const keys = ids.flatMap((id) => STAFF_ATTRIBUTES.map((name) => attributeKey(id, name, member)))
  const valueAt = await provenValues(client, keys, options)
  return (account) =>
    Object.fromEntries(
      STAFF_ATTRIBUTES.flatMap((name) => {
        const bytes = valueAt(attributeKey(account, name, member))
        if (bytes === undefined) return []
        const { value: number, until } = decode(roleRow, bytes)
        return [[name, { value: nameOfValue(name, number), untilMs: Number(until) }]]
      }),
    )
}

/** Names an attribute's value on the ledger. One that this release does not know stays a number. */
function nameOfValue(attribute: StaffAttribute, value: number): string {
  const named = Object.entries(attributeValues(attribute)!).find(([, each]) => each === value)
  return named === undefined ? String(value) : named[0]
}

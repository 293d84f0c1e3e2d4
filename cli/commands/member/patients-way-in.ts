/** Asks the members' gateways what a removal means for the leaver's patients, and how far it is. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import {
  askHandover,
  awaitsHandover,
  checkDeparture,
  type Gateways,
} from '../../../institution/core/departure-effects.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import type { MembershipChange } from '../../../primitives/calls/membership.ts'
import type { ChangeTerms } from '../../../primitives/calls/planned-change.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { fillAddressBook } from '../../support/contexts/announced.ts'
import { memberText } from '../../support/membership-progress.ts'
import { say } from '../../support/output.ts'

const ASK_PAUSE_MS = 2_000

export interface ConfigOption {
  /** The path of custodian.yaml. */
  readonly config?: string | undefined
}

/** Reads the members that the gateway.yaml beside `config` lists by hand, if there is one. */
async function readListed({ config }: ConfigOption) {
  const path = config && join(dirname(config), 'gateway.yaml')
  if (!path || !existsSync(path)) return []
  const { loadGatewayConfig } = await import('../../../gateway/config/config.ts')
  try {
    return loadGatewayConfig(path).institutions
  } catch (error) {
    say(`note: ignoring ${path}, which cannot be read (${errorCode(error)})`)
    return []
  }
}

/** Finds the portals as this member's gateway does: listed by hand, or else announced. */
async function findGateways(
  { client, addresses }: Institution,
  options: ConfigOption,
): Promise<Gateways> {
  if (addresses !== undefined) await fillAddressBook(addresses, client)
  const all = [...(await readListed(options)), ...(addresses?.list() ?? [])]
  return { client, portalOf: (member) => all.find((each) => each.member === member) ?? { member } }
}

export async function patientWarnings(
  desk: Institution,
  proposed: { change: MembershipChange; terms: ChangeTerms; membership: RpcMembership },
  options: ConfigOption,
): Promise<string[]> {
  const { change, terms, membership } = proposed
  if (change.kind !== 'remove') return []
  return checkDeparture(await findGateways(desk, options), change, terms, membership)
}

/** Returns a function that lists what a planned departure waits for at the leaver, for each poll. */
export function leaverWatcher(
  desk: Institution,
  options: ConfigOption,
): (membership: RpcMembership) => Promise<string[]> {
  let gateways: Gateways | undefined
  let obstacle: string | undefined
  let nextAskMs = 0
  async function findObstacle(leaver: number): Promise<string | undefined> {
    if (leaver !== desk.member)
      return askHandover((gateways ??= await findGateways(desk, options)), leaver)
    return desk.custodian
      .planObstacle()
      .catch((error: unknown) => `its custodian does not answer (${errorCode(error)})`)
  }
  return async (membership) => {
    const { plan } = membership
    if (plan === undefined || !awaitsHandover(plan)) return []
    if (performance.now() >= nextAskMs) {
      obstacle = await findObstacle(plan.member)
      nextAskMs = performance.now() + ASK_PAUSE_MS
    }
    return obstacle === undefined ? [] : [`at ${memberText(membership, plan.member)}: ${obstacle}`]
  }
}

/** The members' addresses as this gateway uses them: configured, or else announced. */
import { failureOf } from '../../client/failed-call.ts'
import type { MemberAddress } from '../../institution/core/address-book.ts'
import type { GatewayContext } from './context.ts'
import { NO_PATIENTS } from './lifetime.ts'
import { Successors } from './successors.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 5_000, retryMs: 5_000 }
const SAVED_BYTES_MAX = 2 * 1024 * 1024

export const institutionsOf = ({ config, institution }: GatewayContext): readonly MemberAddress[] =>
  institution.addresses?.list() ?? config.institutions

/** Returns a member's portal address. Without one, a call to the result fails as unreachable. */
export const portalOf = (context: GatewayContext, member: number): Omit<MemberAddress, 'node'> =>
  institutionsOf(context).find((each) => each.member === member) ?? { member }

/**
 * Keeps the members' addresses up to date from the ledger. It starts from the stored copy, so that
 * the gateway finds the other nodes while its own is down.
 */
export async function followAddresses(context: GatewayContext): Promise<void> {
  const { config, institution, signal, logger } = context
  const book = institution.addresses!
  book.configured = config.institutions
  const store = await context.store<string>('addresses', {
    ...NO_PATIENTS,
    bytesMax: SAVED_BYTES_MAX,
  })
  try {
    const saved = await store.get('records')
    if (saved !== undefined) book.load(saved)
  } catch (error) {
    logger.warn(failureOf(error), 'the stored addresses do not open; reading them from the ledger')
  }
  let isSaved = true
  const failure = "the members' addresses could not be updated"
  async function pass(): Promise<void> {
    const hasChanged = await book.refresh(institution.client, { signal, retries: 0 })
    if (hasChanged) {
      isSaved = false
      const members = book.list().map(({ member, node, portal }) => ({ member, node, portal }))
      logger.info({ members }, "the members' addresses changed")
    }
    if (!isSaved) await store.put('records', book.save())
    isSaved = true
    await context.service(Successors).refresh()
  }
  context.repeat({ schedule: SCHEDULE, failure, fieldsOf: failureOf, pass })
}

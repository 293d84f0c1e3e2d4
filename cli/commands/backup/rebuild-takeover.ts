/** What a rebuilt member takes over from its lost machine, once the vote has ended the old key. */
import { setOutageReads } from '../../../client/actions/outage-reads.ts'
import { provenAccounts } from '../../../client/proven-rows.ts'
import { joinParts } from '../../../client/staff/fetch-parts.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { startAfresh } from '../../../gateway/start-afresh.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { openPart } from '../../../primitives/staff-directory/staff-directory-parts.ts'
import { isStaffOf, openDirectory } from '../../../primitives/staff-directory/staff-directory.ts'
import { sitePaths } from '../../setup/site.ts'
import { carryDirectory, fetchCopies, type DirectoryCopies } from './rebuild-directory.ts'
import { hasNodeStarted } from './restore-folder.ts'
import type { Session } from './restore-session.ts'

export interface SuspendedAccount {
  readonly name: string
  /** In hex. */
  readonly account: string
}

/** Prepares the folder unless its node has started. Returns the staff who are suspended. */
export async function takeOver(session: Session, formerKey: string): Promise<SuspendedAccount[]> {
  const { dir } = session.options
  const copies = await fetchCopies(session)
  if (!hasNodeStarted(dir)) {
    // The officers' restrictions are lost, so an outage would open what they had closed.
    const governanceKey = createSigner(session.governance)
    await setOutageReads(session.desk.client, { on: false, governanceKey })
    await carryDirectory(session, copies, formerKey)
    // The old gateway could make appointments until the vote, and their age limits are lost too.
    await startAfresh(loadGatewayConfig(sitePaths(dir).gateway), session.passphrase)
  }
  return listSuspended(session, copies)
}

/** The ledger cannot list a member's accounts, so this finds only those in the staff directory. */
async function listSuspended(
  { desk: { client, member } }: Session,
  { main, parts }: DirectoryCopies,
): Promise<SuspendedAccount[]> {
  if (main === null) return []
  const chain = client.chain.id
  const { staff } = joinParts(
    openDirectory(chain, fromHex(main)).directory,
    parts.map((part) => openPart(chain, fromHex(part)).directory),
  )
  const ids = staff.map(({ account }) => account)
  const rows = await provenAccounts(client, ids, {})
  return staff
    .map(({ name, account }) => ({ name, account: toHex(account) }))
    .filter(({ account }) => isStaffOf(member, rows.get(account)) && rows.get(account)!.suspended)
}

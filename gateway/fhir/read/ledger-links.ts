/**
 * Gets the links of records from the ledger: which records were made from a version, and which cite
 * it. That needs no key, so it works for any hospital's chart.
 */
import { fromHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { namedNeedsOf, type VersionName } from '../../../primitives/calls/charts/link-needs.ts'
import { linkedFold } from '../../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import type { RpcVisitLinks } from '../../../primitives/rpc-types.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OwnNode } from '../../core/own-node.ts'
import { provenLog } from '../chart-facts.ts'
import { allAccountsOf } from '../readable.ts'

/** The most versions that one `visit_links` call names. */
const VERSIONS_MAX = 512

/** Finds the links of versions in one chart, in their order. Null means that they are unknown. */
export type LinkFinder = (
  subject: string,
  versions: readonly VersionName[],
) => Promise<RpcVisitLinks['items']>

/**
 * Creates the finder for one request. It asks the institution's own node. If that node does not
 * answer, it works the links out from the charts' logs, which come with proofs.
 */
export function linkFinder(context: GatewayContext): LinkFinder {
  const findMergedAccounts = memoize((subject: string) => allAccountsOf(context, subject))
  const readLog = memoize(async (account: string) => {
    const { chart: fold } = await provenLog(context, fromHex(account))
    return { fold, chart: linkedFold(fold) }
  })
  const findInLogs: LinkFinder = async (subject, versions) => {
    const { fold, chart } = await readLog(subject)
    const others = (await findMergedAccounts(subject)).filter((account) => account !== subject)
    const merged = await Promise.all(others.map(async (account) => (await readLog(account)).chart))
    return versions.map(({ record, version }) => {
      const entry = historyOf(fold, fromHex(record)).find((each) => each.version === version)
      return entry === undefined ? null : namedNeedsOf({ chart, entry }, () => merged)
    })
  }

  return async (subject, all) => {
    const found: RpcVisitLinks['items'][number][] = []
    while (found.length < all.length) {
      const batch = all.slice(found.length, found.length + VERSIONS_MAX)
      const versions = batch.map(({ record, version }) => ({ record, version }))
      const answer = await context
        .service(OwnNode)
        .ask((node, options) => node.callSigned('visit_links', { subject, versions }, options))
      // The node may answer only for the first versions, and the loop then asks for the rest. If it
      // answers for none, the logs are used.
      found.push(...(answer?.items.length ? answer.items : await findInLogs(subject, batch)))
    }
    return found
  }
}

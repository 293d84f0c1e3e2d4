/** Gets the links of records from the ledger. That needs no key, so it works for any hospital's chart. */
import { fromHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/chart-log.ts'
import { namedNeedsOf, type VersionName } from '../../../primitives/calls/link-needs.ts'
import { linkedFold } from '../../../primitives/calls/record-links.ts'
import { memoize } from '../../../primitives/memoize.ts'
import type { RpcVisitLinks } from '../../../primitives/rpc-types.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OwnNode } from '../../core/own-node.ts'
import { provenLog } from '../chart-facts.ts'
import { allAccountsOf } from '../readable.ts'

/** The most versions that one `visit_links` call names. */
const VERSIONS_MAX = 512

/** Answers in the order of `versions`, which are all in one chart. Null: it cannot be judged. */
export type LinkFinder = (
  subject: string,
  versions: readonly VersionName[],
) => Promise<RpcVisitLinks['items']>

/** For one request. It asks the own node, and without that node it reads the proven logs. */
export function linkFinder(context: GatewayContext): LinkFinder {
  const accountsOf = memoize((subject: string) => allAccountsOf(context, subject))
  const foldOf = memoize(async (account: string) => {
    const { chart: fold } = await provenLog(context, fromHex(account))
    return { fold, chart: linkedFold(fold) }
  })
  const proven: LinkFinder = async (subject, versions) => {
    const { fold, chart } = await foldOf(subject)
    const others = (await accountsOf(subject)).filter((account) => account !== subject)
    const merged = await Promise.all(others.map(async (account) => (await foldOf(account)).chart))
    return versions.map(({ record, version }) => {
      const entry = historyOf(fold, fromHex(record)).find((each) => each.version === version)
      return entry === undefined ? null : namedNeedsOf({ chart, entry }, () => merged)
    })
  }

  return async (subject, all) => {
    const found: RpcVisitLinks['items'][number][] = []
    while (found.length < all.length) {
      const some = all.slice(found.length, found.length + VERSIONS_MAX)
      const versions = some.map(({ record, version }) => ({ record, version }))
      const told = await context
        .service(OwnNode)
        .ask((node, options) => node.callSigned('visit_links', { subject, versions }, options))
      found.push(...(told?.items.length ? told.items : await proven(subject, some)))
    }
    return found
  }
}

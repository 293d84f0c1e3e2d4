/** Checks what endangers the packs of any member, since any member can cause their loss. */
import type { RpcClusterStatus } from '../../../primitives/rpc-types.ts'
import { commandText } from '../../support/text/command-text.ts'
import { stopNoNodeText } from '../../support/text/custody-text.ts'
import { successionStep } from '../../support/membership-progress.ts'
import { ownFiles } from '../../support/own-files.ts'
import { findingsOf, type Finding } from './finding.ts'

const KEEP_RUNNING =
  'Put off restarts and upgrades at every member until `stele custody status --all` exits with 0. It shows whose packs wait.'

export function checkNetworkShares(
  status: RpcClusterStatus | undefined,
  config: string | undefined,
): Finding[] {
  const { needingEveryHolder = 0, successions = [] } = status?.shares ?? {}
  const waiting = successions.map((each) => {
    const { text, command } = successionStep(each, ownFiles(config))
    const next = command ? commandText(command) : '`stele custody status --all` shows the progress.'
    return findingsOf('succession').warn(text, next)
  })
  if (needingEveryHolder === 0) return waiting
  return [findingsOf('shares').fail(stopNoNodeText(needingEveryHolder), KEEP_RUNNING), ...waiting]
}

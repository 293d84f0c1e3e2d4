/** Text about key shares: their state, and the result of a recovery. */
import type { RestoreReport } from '../../../custodian/backup/restore-custodian.ts'
import type { RpcCustodyStatus } from '../../../primitives/rpc-types.ts'
import { bad, good, table } from '../output.ts'

type Group = RpcCustodyStatus['groups'][number]

const LISTED_MAX = 20

/** Shown wherever the operator is asked for `accept-loss --yes`. */
export const SECOND_ACCOUNT_WARNING =
  "A patient's consents do not apply to the second account that she gets if her tag key is lost. Her refusals do, on protocol 5, unless release 0.3.0 or earlier enrolled her; one that names a kind of data then closes the whole chart. Hold back her messages before you accept the loss; see docs/operators/lost-records.md#patients-without-a-tag-key"

export const stopNoNodeText = (packs: number): string =>
  `no node may be stopped: ${packs} packs of the network need every holder`

export const isSound = (group: Group): boolean =>
  group.lost === true || (!group.repairable && group.live.length >= group.threshold)

/** The member's packs, and those of departed members that nobody has taken over. */
export function ownGroups({ groups, members }: RpcCustodyStatus, member: number): Group[] {
  const isPresent = (number: number): boolean =>
    members.some((each) => each.member === number && each.present)
  return groups.filter(({ custodian }) => custodian === member || !isPresent(custodian))
}

function stateOf({ live, threshold, repairable, atRisk, lost }: Group): string {
  if (lost) return 'loss accepted; see stele custody losses'
  if (live.length < threshold) return 'cannot be opened now'
  if (atRisk) return 'no spare holder; needs repair'
  if (repairable) return 'needs repair'
  return live.length === threshold ? 'no spare holder' : 'ok'
}

export function formatCustody(status: RpcCustodyStatus, member: number, nowMs: number): string {
  const { groups, members, voters, answering, checking, copying = [] } = status
  const rows = groups.map((group) => [
    ...[group.custodian, group.packs, group.threshold].map(String),
    group.holders.join(' '),
    group.live.join(' ') || '-',
    stateOf(group),
  ])
  const heading = ['MEMBER', 'PACKS', 'NEEDED', 'HOLDERS', 'LIVE', 'STATE']
  const lines = [rows.length === 0 ? 'no packs' : table([heading, ...rows])]
  const silent = voters.filter((node) => !answering.includes(node))
  if (silent.length > 0) lines.push(bad(`nodes that do not answer: ${silent.join(', ')}`))
  if (checking.length > 0) lines.push(`nodes still checking their shares: ${checking.join(', ')}`)
  if (copying.length > 0) lines.push(`nodes still copying ciphertext: ${copying.join(', ')}`)
  if (status.needingEveryHolder) lines.push(bad(stopNoNodeText(status.needingEveryHolder)))
  for (const each of members) {
    const kept = groups.filter(({ custodian }) => custodian === each.member)
    const name = `member ${each.member}`
    if (each.successor !== null) lines.push(`member ${each.successor} succeeds ${name}`)
    else if (!each.present && kept.length > 0)
      lines.push(bad(`${name} has left and needs a successor`))
    else if (!each.custodianRunning && kept.some(({ repairable }) => repairable))
      lines.push(bad(`the custodian of ${name} is not running, so nothing repairs its packs`))
    if (each.recovery === null || nowMs >= each.recovery.until) continue
    const [from, until] = [each.recovery.from, each.recovery.until].map((ms) =>
      new Date(ms).toISOString(),
    )
    const advice = each.member === member ? '; if it is not yours, run stele custody cancel' : ''
    lines.push(
      bad(
        `${name} has key recovery ${each.recovery.number} open from ${from} to ${until}${advice}`,
      ),
    )
  }
  return lines.join('\n')
}

/** `next` has the commands that give up what was not restored. */
export function formatRestored(report: RestoreReport, next: readonly string[] = []): string {
  const { charts, packs, failed, withoutTagKey, lostRecords } = report
  const section = (title: string, items: readonly string[]): string[] => {
    if (items.length === 0) return []
    const rest = items.length - LISTED_MAX
    const listed = [
      ...items.slice(0, LISTED_MAX),
      ...(rest > 0 ? [`and ${rest} more; --json lists all`] : []),
    ]
    return [`${title} (${items.length}):`, ...listed.map((item) => `  ${item}`)]
  }
  return [
    `checked ${charts} charts and restored the keys of ${packs} packs`,
    ...section(
      'format 1 records that are lost because they were not repacked; import them again once the node and the custodian run',
      lostRecords.map(({ subject, record }) => `record ${record} of ${subject}`),
    ),
    ...section(
      'patients without a tag key; their next message makes a second account without their consents, so first see docs/operators/lost-records.md#patients-without-a-tag-key',
      withoutTagKey,
    ),
    ...section(
      'not restored',
      failed.map(
        ({ subject, pack, code }) => `${pack ? `pack ${pack}` : 'chart'} of ${subject}: ${code}`,
      ),
    ),
    ...(failed.length === 0 ? [] : [SECOND_ACCOUNT_WARNING]),
    failed.length === 0
      ? good('the recovery has ended; start the custodian')
      : bad(
          'the recovery stays open; if nodes are away, run this again when they are back. Otherwise list the lost records, give them up, and end the recovery:',
        ),
    ...next.map((command) => `  ${command}`),
  ].join('\n')
}

/** Prints erasures with the members that have confirmed them, and what an erasure does not reach. */
import { getErasureStatus } from '../../../client/actions/erasure/erase.ts'
import type {
  Erasure,
  ErasureStatus,
  MemberConfirmation,
} from '../../../client/actions/erasure/erase.ts'
import type { ExplainedErasure } from '../../../client/links/follow-ups.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { timeText } from './audit-text.ts'
import type { Actor, ErasureOptions } from '../options/erasure-options.ts'
import { EXIT, print, printJson, say, table } from '../output.ts'

/** After an erasure, a healthy network has confirmed it within this time. */
const BRIEF_WAIT_MS = 3_000

export const ERASURE_LIMITS = [
  'Anyone who read a record earlier may still hold a copy or its key. `stele audit` shows who did.',
  'The ledger keeps the account, record ids, hashes, opaque tags, classes, confidentiality levels, consents and the audit trail.',
  "A backup of a node's or custodian's folder keeps the keys for as long as it lies offline.",
  'Key files are overwritten, but flash storage and file system snapshots may keep the old encrypted bytes.',
  "The source system's own copy is not touched.",
] as const

const NODE_TEXT: Record<MemberConfirmation['node'], string> = {
  recorded: 'confirmed',
  signed: 'confirmed (not on the ledger yet)',
  pending: 'not yet',
  unreachable: 'not reachable',
}
const CUSTODIAN_TEXT = { recorded: 'confirmed', pending: 'not yet' } as const

export const countOf = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`

function describe({
  id,
  timeMs,
  all,
  records,
  by,
  complete,
  members,
  state,
  dueMs,
  isFollowUp,
}: ExplainedErasure & ErasureStatus): string {
  const some =
    countOf(records.length, 'record') + (isFollowUp ? ' linked with records erased before' : '')
  const what = all ? 'everything' : some
  const day = new Date(timeMs).toISOString().slice(0, 16).replace('T', ' ')
  if (state !== 'final') {
    const fate =
      state === 'undone'
        ? 'undone'
        : `closed, and waiting until ${timeText(dueMs!)}.
The keys are destroyed then. Before that, the institution's governance key can run
\`stele erasure undo ${toHex(id).slice(0, 12)}\` or \`stele erasure skip-delay ${toHex(id).slice(0, 12)}\`.`
    return `Erasure ${toHex(id)}\n${what}, asked for by the ${by} on ${day} UTC: ${fate}`
  }
  const rows = members.map(({ name, node, custodian }) => [
    name,
    NODE_TEXT[node],
    custodian === null ? '-' : CUSTODIAN_TEXT[custodian],
  ])
  return [
    `Erasure ${toHex(id)}`,
    `${what}, asked for by the ${by} on ${day} UTC: ${complete ? 'complete' : 'not complete yet'}`,
    table([['MEMBER', 'NODE', 'CUSTODIAN'], ...rows]),
  ].join('\n')
}

/** `done` is what the command has just done, for people and for `--json`. */
export async function reportErasures(
  { client, subject }: Actor,
  listed: readonly Erasure[],
  { json, wait }: ErasureOptions,
  done?: { readonly text: string; readonly fields: object },
): Promise<void> {
  // Before anything else can fail, so that nobody is left in doubt about the irreversible step.
  if (done !== undefined) (json === true ? say : print)(done.text)
  if (wait !== undefined && process.stderr.isTTY) say('waiting for the members to confirm')
  const mayBeQuick = done !== undefined && !listed.some(({ waiting }) => waiting)
  const waitMs = wait === undefined ? (mayBeQuick ? BRIEF_WAIT_MS : 0) : wait * 1000
  const deadline = client.nowMs() + waitMs
  const erasures: (Erasure & ErasureStatus)[] = []
  for (const erasure of listed) {
    const left = { waitMs: deadline - client.nowMs() }
    const status = await getErasureStatus(client, erasure.id, left)
    erasures.push({ ...erasure, ...status, waiting: status.state === 'waiting' })
  }
  const complete = erasures.every((each) => each.complete)
  if (!complete && wait !== undefined) process.exitCode = EXIT.incomplete
  if (json === true) {
    return printJson({ subject, ...done?.fields, complete, erasures, limits: ERASURE_LIMITS })
  }
  if (erasures.length === 0) return print('Nothing of this account has been erased.')
  print(`${done === undefined ? '' : '\n'}${erasures.map(describe).join('\n\n')}`)
  if (erasures.some((each) => each.state === 'final' && !each.complete)) {
    print(
      '\nA node or custodian that is down erases when it is back. Follow it with `stele patient erasures`.',
    )
  }
  print(
    `\nWhat an erasure does not reach:\n${ERASURE_LIMITS.map((each) => `- ${each}`).join('\n')}`,
  )
}

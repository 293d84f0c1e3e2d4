/** Notices for people: the command for each next step, and what may be missing. */
import type { DescribedNotice, NoticeList } from '../../../client/actions/family/notices.ts'
import type { SilentNode } from '../../../client/notices/sources.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { timeText } from './audit-text.ts'
import { dim } from '../output.ts'

const short = (id: Uint8Array): string => toHex(id).slice(0, 12)

function advice({ next, kind, event, subject }: DescribedNotice): string | undefined {
  if (next === 'veto') return 'if you do not want this, stop it with `stele guardian veto`'
  if (kind === 'emergency.declared' && next === 'review')
    return `see the reason with \`stele emergency reviews\`, then \`stele emergency review ${short(event.emergency)} justified|unjustified\``
  if (kind === 'emergency.outageRead')
    return `see the records with \`stele audit --subject ${toHex(subject)} --request ${short(event.request)}\``
  if (kind === 'search.claimed' && next === 'answer')
    return `answer with \`stele identity confirm ${short(event.claim)}\`, or \`stele identity dispute ${short(event.claim)}\` if it was someone else`
  if (kind === 'charts.erasureAnnounced' && next === 'check')
    return `if this is not wanted, have the institution run \`stele erasure undo ${short(event.erasure)}\``
  if (kind === 'guardians.keysChanged' && next === 'check')
    return 'see what the earlier keys set up with `stele wallet review`'
  if (kind === 'guardians.mergeChanged' && next === 'check')
    return 'see what this means, and what waits for you, with `stele wallet merges`'
  if (kind === 'guardians.approved' && next === 'check')
    return 'your veto may not stop this; if you do not want it, call the institution, or ask a guardian to stop it'
  if (next === 'check') {
    return kind === 'emergency.declared'
      ? 'see what was opened, and why, with `stele audit`'
      : 'see your consents with `stele consent list`'
  }
  if (kind !== 'guardians.approved' || next === null) return undefined
  const petition = toHex(event.petition)
  const ward = `--for ${toHex(subject)}`
  if (next === 'read') return `from then on, read it with \`stele chart ${ward} --reason TEXT\``
  return next === 'approve'
    ? `confirm it with the person who asked, then \`stele guardian approve ${short(event.petition)} ${ward}\``
    : `from then on, finish it with \`stele guardian complete ${petition}\``
}

/** `place` names the account, for a wallet that has several. */
export function noticeText(notice: DescribedNotice, place: string | undefined): string {
  const step = advice(notice)
  return [
    `${timeText(notice.outageAtMs ?? notice.timeMs)}  ${place === undefined ? '' : `[${place}] `}${notice.sentence}`,
    ...(notice.disputed ? [dim('  most nodes do not list this notice; it may be very new')] : []),
    ...(step === undefined ? [] : [`  → ${step}`]),
  ].join('\n')
}

export const silenceText = ({ node, error }: SilentNode): string =>
  `warning: ${node} gave no notices: ${error.code}`

export function noticeWarnings({
  silent,
  unread,
  stale,
}: Pick<NoticeList, 'silent' | 'unread' | 'stale'>): string[] {
  return [
    ...new Set(silent.map(silenceText)),
    ...(stale ? ['warning: the nodes have no leader, so the newest notices may be missing'] : []),
    ...unread.map((id) => `incomplete: no node gave all notices of account ${short(id)}`),
  ]
}

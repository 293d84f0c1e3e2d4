/** Words what goes with the records that `record erase` and `record withdraw` name. */
import type { ErasurePreview, LinkedRecord } from '../../../client/links/preview-erasure.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Repeating } from './repeating.ts'

const KINDS: Record<LinkedRecord['kind'], string> = {
  original: 'message or document',
  file: 'attached file',
  drug: 'drug',
  record: 'record',
}
const STAYING_SHOWN = 10

function section(heading: string, records: readonly LinkedRecord[], max = Infinity): string[] {
  if (records.length === 0) return []
  const lines = records
    .slice(0, max)
    .map(({ record, kind }) => `  ${toHex(record)}  ${KINDS[kind]}`)
  const more = records.length - lines.length
  return [heading, ...lines, ...(more > 0 ? [`  and ${more} more`] : [])]
}

function doubts({ hasLinks, unread }: ErasurePreview): string[] {
  if (!hasLinks) {
    return [
      'Until the members vote for protocol 4, the message or document that a record came in stays readable, and so do its files and drugs. Name those too.',
    ]
  }
  return unread.map((id) => `The merged account ${toHex(id)} could not be checked, so more may go.`)
}

/** `isNamed`: the erasure itself names the linked records, and does not leave them to the custodian. */
export function erasureLines(preview: ErasurePreview, isNamed: boolean): string[] {
  const erased = new Set(preview.erased.map(({ record }) => toHex(record)))
  const onlyClosed = preview.closed.filter(({ record }) => !erased.has(toHex(record)))
  const fate = isNamed
    ? 'They are erased too:'
    : 'They close too, and the custodian destroys them once the erasure is final:'
  return [
    ...section(`These hold the same facts, or belong to no other record. ${fate}`, preview.erased),
    ...section('These close, and are kept for records that are withdrawn:', onlyClosed),
    ...section('These linked records stay readable:', preview.staying, STAYING_SHOWN),
    ...doubts(preview),
  ]
}

export const withdrawalLines = (preview: ErasurePreview): string[] => [
  ...section('These are closed too, until the withdrawal is undone:', preview.closed),
  ...doubts(preview),
]

export const repeatingLines = ({ repeating, notSearched }: Repeating): string[] => [
  ...section('These stay readable, and their text may repeat what is erased:', repeating),
  ...(notSearched ? [`Other records may repeat it. Not all were searched: ${notSearched}.`] : []),
]

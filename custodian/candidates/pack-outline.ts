/** Keeps what every question needs of a pack's labels. The log keeps packs encoded, and decoding all takes long. */
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { marksIn } from '../../primitives/calls/charts/link-tags.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'

interface PackOutline {
  readonly kinds: string
  /** For each entry, "1" if it has link marks, and else "0". */
  readonly marked: string
}

/** Labels never change. A relabelled entry gets other ones. */
const outlines = new WeakMap<PackLabels, PackOutline>()

export function outlineOfPack(labels: PackLabels): PackOutline {
  let outline = outlines.get(labels)
  if (outline === undefined) {
    const { kinds, tags, indexes } = labels
    const marked = indexes.map((own) => (marksIn(tags, own) ? '1' : '0')).join('')
    outline = { kinds: kinds.join(), marked }
    outlines.set(labels, outline)
  }
  return outline
}

/** Whether an entry has link marks, so that it opens only with other records. */
export const hasMarks = ({ labels, at }: ChartEntry): boolean =>
  outlineOfPack(labels).marked[at] !== '0'

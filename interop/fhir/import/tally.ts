/** Counts the resources of an import by type and confidentiality, and says why one is restricted. */
import { compareConfidentiality } from '../../labels/verdict.ts'
import type { Confidentiality, Reason, Unjudged } from '../../labels/verdict.ts'
import type { ImportPlan, ResourceSummary } from './plan.ts'
import { groupLines, warningText } from './warnings.ts'

const UNKNOWN_LABELS_MAX = 20

export const UNJUDGED: Readonly<Record<Unjudged['kind'], string>> = {
  'unreadable-attachment': 'attachment that cannot be read',
  'external-attachment': 'attachment that is not in the files',
  'unknown-label': 'unknown security label',
}

export class ImportTally {
  readonly counts: Map<string, Map<Confidentiality, number>> = new Map()
  readonly #plan: ImportPlan
  readonly #unknownLabels = new Set<string>()

  constructor(plan: ImportPlan) {
    this.#plan = plan
  }

  add({ resourceType, confidentiality, unjudged }: ResourceSummary): void {
    const levels = this.counts.get(resourceType) ?? new Map<Confidentiality, number>()
    levels.set(confidentiality, (levels.get(confidentiality) ?? 0) + 1)
    this.counts.set(resourceType, levels)
    for (const { kind, value } of unjudged) {
      if (kind === 'unknown-label' && this.#unknownLabels.size < UNKNOWN_LABELS_MAX) {
        this.#unknownLabels.add(value)
      }
    }
  }

  warnings({ isGrouped = false } = {}): string[] {
    const { warnings, warningGroups } = this.#plan
    return [
      ...(isGrouped ? warningGroups.flatMap(groupLines) : warnings.map(warningText)),
      ...[...this.#unknownLabels].map(
        (label) => `the security label ${label} is unknown; give its meaning with --label-list`,
      ),
    ]
  }
}

/** Whether a resource is more confidential than normal. */
export function isClosed({ confidentiality }: ResourceSummary): boolean {
  return compareConfidentiality(confidentiality, 'N') > 0
}

export function reasonText({ source, path, value }: Reason): string {
  if (source === 'minimum') return `--confidentiality ${value}`
  if (source === 'attachment') return `unread attachment in ${path}`
  return `${source} ${source === 'word' ? `"${value}"` : value} in ${path}`
}

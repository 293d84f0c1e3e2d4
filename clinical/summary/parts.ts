/**
 * Each step of the summary returns its lines as a part, and the parts are merged in order. Besides
 * its own list, any step may have lines for the shared lists `conflicts`, `notes` and `past`.
 */
import type { Fact, Summary } from './types.ts'

interface SummaryLists extends Omit<Summary, 'patient'> {
  /** Orders not to do or give something. The summary puts them before its other notes. */
  readonly prohibitions: Fact[]
}

export type SummaryPart = Partial<SummaryLists>

/** Concatenates each list over all parts. */
export function mergeParts(parts: readonly SummaryPart[]): SummaryLists {
  const merged: SummaryLists = {
    allergies: [],
    medicines: [],
    noLongerListed: [],
    problems: [],
    results: [],
    codeStatus: [],
    alerts: [],
    implants: [],
    pregnancy: [],
    cultures: [],
    reports: [],
    vaccinations: [],
    operations: [],
    pastIllnesses: [],
    visitDiagnoses: [],
    conflicts: [],
    notes: [],
    past: [],
    prohibitions: [],
  }
  for (const part of parts) {
    for (const [name, lines] of Object.entries(part)) {
      const list: unknown[] = merged[name as keyof SummaryLists]
      for (const line of lines) list.push(line)
    }
  }
  return merged
}

/** The words before a list of warnings in a chart's heading. */
import type { Fact } from 'stele/summary'

/** Empty if the only entry starts with the label, as in "Pregnancy: Pregnancy". */
export function warningLabel(facts: readonly Fact[], label: string): string {
  const repeats = facts.length === 1 && facts[0]!.name.toLowerCase().startsWith(label.toLowerCase())
  return repeats ? '' : `${label}: `
}

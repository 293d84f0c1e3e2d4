/** The state of the `features` contract, and how other contracts read it. */
import { featureRow, featureVoteRow, SWITCHES } from '../../primitives/calls/features.ts'
import type { SettingsOf, Switch } from '../../primitives/calls/features.ts'
import { defineTable, u32Part, wordPart } from '../runtime/table.ts'
import type { Reader } from '../runtime/table.ts'

const contract = 'features'
const featurePart = wordPart(SWITCHES)

export const features = defineTable({
  contract,
  name: 'features',
  number: 1,
  key: [featurePart],
  value: featureRow,
})

/** (feature, member) → its newest vote. */
export const votes = defineTable({
  contract,
  name: 'votes',
  number: 2,
  key: [featurePart, u32Part],
  value: featureVoteRow,
})

/** The feature's settings. Undefined while it is off. */
export function settingsOf<F extends Switch>(
  reader: Reader,
  feature: F,
): SettingsOf<F> | undefined {
  const row = reader.get(features, feature)
  return row?.on === true ? (row.settings.value as SettingsOf<F>) : undefined
}

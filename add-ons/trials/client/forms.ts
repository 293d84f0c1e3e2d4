/** Checks a form's values against the protocol. The portal and the gateway use the same rules. */
import type { TrialField, TrialForm, TrialProtocol } from '../../../primitives/trial-protocol.ts'

export { TRIAL_FORM_NAME } from '../../../primitives/trial-protocol.ts'

export type TrialValueFault = 'missing' | 'number' | 'integer' | 'range' | 'choice'

/** Finds a form's definition. The case of its name does not count. */
export const findTrialForm = (
  protocol: TrialProtocol | null | undefined,
  name: string,
): TrialForm | undefined =>
  protocol?.forms?.find((form) => form.name.toLowerCase() === name.toLowerCase())

/**
 * Says what is wrong with a value, where an empty one is no answer. In a correction, `stored` is
 * the field's earlier value. That may stay, even if an amendment has since changed the rules.
 */
export function checkTrialValue(
  { type, min = -Infinity, max = Infinity, choices, optional }: TrialField,
  value: string,
  stored?: string,
): TrialValueFault | undefined {
  if (value === stored) return undefined
  if (value.trim() === '') return optional === true ? undefined : 'missing'
  if (type === 'text') return undefined
  if (type === 'choice') return choices?.includes(value) ? undefined : 'choice'
  if (!(type === 'integer' ? /^-?\d+$/ : /^-?\d+(?:\.\d+)?$/).test(value)) return type
  return Number(value) < Number(min) || Number(value) > Number(max) ? 'range' : undefined
}

/** Checks that a protocol's forms can be filled in, beyond what their schema says. */
import type { TrialField, TrialForm } from '../../../primitives/trial-protocol.ts'

const repeatedIn = (names: readonly string[]): string | undefined =>
  names.find((name, at) => names.indexOf(name) !== at)

function faultOfField({ type, min, max, choices }: TrialField): string | undefined {
  if (type === 'choice' && choices === undefined) return 'needs `choices`'
  if (type !== 'choice' && choices !== undefined) return 'has `choices`, so its type must be choice'
  if ((min ?? max) !== undefined && type !== 'number' && type !== 'integer')
    return 'has a range, so its type must be number or integer'
  return Number(min ?? -Infinity) > Number(max ?? Infinity)
    ? 'has a `min` above its `max`'
    : undefined
}

/** Describes the first fault, if there is one. */
export function faultOfForms(forms: readonly TrialForm[] = []): string | undefined {
  const form = repeatedIn(forms.map(({ name }) => name.toLowerCase()))
  if (form !== undefined) return `the form ${form} is defined twice`
  for (const { name, fields } of forms) {
    const repeated = repeatedIn(fields.map((field) => field.name))
    if (repeated !== undefined) return `the field ${repeated} of the form ${name} is defined twice`
    for (const field of fields) {
      const fault = faultOfField(field)
      if (fault !== undefined) return `the field ${field.name} of the form ${name} ${fault}`
    }
  }
  return undefined
}

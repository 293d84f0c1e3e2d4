/** Refuses values that do not fit the protocol's form. Its messages never repeat a value. */
import { checkTrialValue, type TrialValueFault } from '../client/forms.ts'
import type { TrialEntry, TrialField, TrialForm } from '../client/types.ts'
import { FIELDS_MAX } from '../interop/schema.ts'
import { badRequest } from '../../../gateway/core/refusal.ts'
import { ENTRY_BYTES_MAX } from './site-store.ts'

type Values = TrialEntry['values']

const RULES: Readonly<Record<TrialValueFault, (field: TrialField) => string>> = {
  missing: () => 'needs a value',
  number: () => 'must be a number, such as 6.5',
  integer: () => 'must be a whole number',
  choice: ({ choices = [] }) => `must be one of ${choices.join(', ')}`,
  range({ min, max, unit }) {
    const bounds = [min !== undefined && `at least ${min}`, max !== undefined && `at most ${max}`]
    return `must be ${bounds.filter(Boolean).join(' and ')}${unit === undefined ? '' : ` ${unit}`}`
  },
}

/** `stored` is the revision before. A form that the protocol does not define takes any fields. */
export function requireFit(form: TrialForm | undefined, values: Values, stored?: Values): void {
  const given = new Map(Object.entries(values))
  if (given.size > FIELDS_MAX || Buffer.byteLength(JSON.stringify(values)) > ENTRY_BYTES_MAX)
    throw badRequest(`a form has at most ${FIELDS_MAX} fields and ${ENTRY_BYTES_MAX / 1024} KiB`)
  if (form === undefined) return
  const before = stored && new Map(Object.entries(stored))
  const names = form.fields.map(({ name }) => name)
  const unknown = [...given.keys()].find((name) => !names.includes(name) && !before?.has(name))
  if (unknown !== undefined)
    throw badRequest(`${form.name} has no field ${unknown}; its fields are ${names.join(', ')}`)
  const faults = form.fields.flatMap((field) => {
    const earlier = before && (before.get(field.name) ?? '')
    const fault = checkTrialValue(field, given.get(field.name) ?? '', earlier)
    return fault === undefined ? [] : [`${field.name} ${RULES[fault](field)}`]
  })
  if (faults.length > 0) throw badRequest(faults.join('; '))
}

/** A study's model in English. */
import type { Study } from '../../client/study-types.ts'

export function modelWords({ model, columns }: Study): string {
  const { kind, outcome } = model!
  const covariates = columns.map(({ name }) => name).filter((name) => name !== outcome)
  const regression = `regression of ${outcome} on ${covariates.join(', ')}`
  return kind === 'cox' ? `Cox ${regression}, stratified by site` : `${kind} ${regression}`
}

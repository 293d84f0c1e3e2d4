/** Metrics of this node's answers to searches. */
import type { MetricsRegister } from '../../primitives/ports.ts'

export function createAnswerMetrics(register: MetricsRegister) {
  return {
    answered: register.counter(
      'stele_search_answers_total',
      'Evaluations and pages of hits that this node has signed',
    ),
    refused: register.counter(
      'stele_search_refusals_total',
      'Questions of a search that this node has refused',
    ),
  }
}

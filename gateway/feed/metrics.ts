/** Metrics of the feed. A sender's label is its configured name or `other`, never a message's text. */
import type { MetricsRegister } from '../../primitives/ports.ts'

export function createFeedMetrics(register: MetricsRegister) {
  const gauge = (name: string, help: string) => register.gauge(name, help, ['sender'])
  return {
    messages: register.counter(
      'stele_gateway_messages_total',
      'Messages over MLLP and $ingest, by outcome: stored, or a warning or error code',
      ['sender', 'outcome'],
    ),
    last: gauge('stele_gateway_sender_last_message_seconds', 'Unix time of the last message'),
    silent: gauge('stele_gateway_sender_silent', '1 if silent for longer than its settings allow'),
    held: register.gauge('stele_gateway_held_messages', 'Messages in the review queue'),
    oldest: register.gauge('stele_gateway_held_oldest_seconds', 'Age of the oldest held message'),
  }
}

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
    late: register.counter(
      'stele_gateway_queued_warnings_total',
      'Queued messages that were held or not charted in full after their acknowledgement',
      ['sender', 'code'],
    ),
    last: gauge('stele_gateway_sender_last_message_seconds', 'Unix time of the last message'),
    silent: gauge('stele_gateway_sender_silent', '1 if silent for longer than its settings allow'),
    held: register.gauge('stele_gateway_held_messages', 'Messages in the review queue'),
    oldest: register.gauge('stele_gateway_held_oldest_seconds', 'Age of the oldest held message'),
  }
}

export function createQueueMetrics(register: MetricsRegister) {
  return {
    queued: register.gauge(
      'stele_gateway_queued_messages',
      'Messages that are acknowledged, but not yet charted or held',
    ),
    oldest: register.gauge(
      'stele_gateway_queued_oldest_seconds',
      'Age of the oldest queued message',
    ),
    blocked: register.gauge(
      'stele_gateway_queue_blocked',
      '1 until the gateway has read its queued messages from the other members',
    ),
  }
}

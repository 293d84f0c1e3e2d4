/** Metrics of the e-mail to patients and their families. */
import type { MetricsRegister } from '../../primitives/ports.ts'

export function createMailMetrics(register: MetricsRegister) {
  return {
    attempts: register.counter(
      'stele_gateway_mail_attempts_total',
      'Attempts to hand an e-mail to the server, by outcome: sent or failed',
      ['outcome'],
    ),
    waiting: register.gauge('stele_gateway_mail_waiting', 'E-mails and their events in the queue'),
    refused: register.gauge(
      'stele_gateway_mail_refused',
      'Queued e-mails whose address the server refuses',
    ),
    pause: register.gauge(
      'stele_gateway_mail_pause_seconds',
      'Time for which the gateway still leaves the SMTP server alone after a failure',
    ),
    newsDelay: register.gauge(
      'stele_gateway_mail_news_delay_seconds',
      'Time by which the most overdue e-mail about new records is late',
    ),
    delay: register.gauge(
      'stele_gateway_mail_delay_seconds',
      'Age of the oldest waiting e-mail, or the time for which notices could not be read',
    ),
  }
}

/** Talks to the hospital's SMTP server. Its replies quote addresses, so their text stays in here. */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { NodemailerError, SMTPTransportOptions, Transporter } from 'nodemailer'
import type { OutboxMessage } from '../../client/portal/mail-terms.ts'
import { readTextFile } from '../../host/text.ts'
import { readCertificates } from '../../host/tls.ts'
import type { GatewayConfig } from '../config/config.ts'
import { isLoopback } from '../core/listener.ts'
import type { Failure } from './queue.ts'

/** The `mail` section of the configuration, and the function that resolves its paths. */
export type SmtpSettings = NonNullable<GatewayConfig['mail']> & Pick<GatewayConfig, 'file'>

const SUBMISSION_PORT = 587
const IMPLICIT_TLS_PORT = 465
const SESSION_MS_MAX = 60_000
/** The replies to `RCPT TO` that blame the recipient's address or mailbox. */
const BAD_ADDRESS_REPLIES = [501, 550, 551, 552, 553]

/** Sends one message, and returns the failure if the server does not accept it. `id` is in hex. */
export function sendBySmtp(
  settings: SmtpSettings,
  { id, to, subject, text, language, timeMs }: OutboxMessage & { readonly id: string },
  signal: AbortSignal,
): Promise<Failure | undefined> {
  const { from, fromName = '' } = settings
  return withSmtpSession(settings, signal, (transport) =>
    transport.sendMail({
      from: { name: fromName.replaceAll(/[\p{Cc}\s]+/gu, ' '), address: from },
      to: { name: '', address: to },
      subject,
      text,
      date: new Date(timeMs),
      // A mail program can then drop a message that is sent again after a crash.
      messageId: `<${id.slice(0, 32)}@${from.split('@')[1]}>`,
      headers: { 'Auto-Submitted': 'auto-generated', 'Content-Language': language },
    }),
  )
}

/** Connects, starts TLS and signs in, but sends nothing. */
export const probeSmtp = (
  settings: SmtpSettings,
  signal: AbortSignal,
): Promise<Failure | undefined> =>
  withSmtpSession(settings, signal, (transport) => transport.verify())

/**
 * Runs `work` in one SMTP session. It opens the socket itself, as nodemailer cannot abort a
 * session.
 */
async function withSmtpSession(
  settings: SmtpSettings,
  stopping: AbortSignal,
  work: (transport: Transporter) => Promise<unknown>,
): Promise<Failure | undefined> {
  const { createTransport } = await import('nodemailer')
  const { host, port = SUBMISSION_PORT } = settings
  const connection = connect({ host, port, noDelay: true })
  const socketFailure = new Promise<never>((_, reject) => connection.on('error', reject))
  const abortSession = (): void => {
    const timeout = Object.assign(new Error('no answer in time'), { code: 'ETIMEDOUT' })
    connection.destroy(timeout)
  }
  const timer = setTimeout(abortSession, stopping.aborted ? 0 : SESSION_MS_MAX)
  stopping.addEventListener('abort', abortSession)
  try {
    await Promise.race([once(connection, 'connect'), socketFailure])
    const transport = createTransport({ host, port, connection, ...securityOptions(settings) })
    await Promise.race([work(transport), socketFailure])
    return undefined
  } catch (error) {
    return classifyError(error as NodemailerError)
  } finally {
    clearTimeout(timer)
    stopping.removeEventListener('abort', abortSession)
    connection.destroy()
  }
}

/**
 * Builds the TLS and sign-in options. TLS is required, except for a loopback server for which
 * neither `tls` nor `ca` is set.
 */
export function securityOptions(settings: SmtpSettings): SMTPTransportOptions {
  const { host, port, tls, ca, user, passwordFile, file } = settings
  const secure = tls === undefined ? port === IMPLICIT_TLS_PORT : tls === 'implicit'
  const isPlain = isLoopback(host) && ca === undefined && tls === undefined
  const pass = passwordFile && readTextFile(file(passwordFile)).replace(/\r?\n$/, '')
  return {
    secure,
    ignoreTLS: isPlain,
    requireTLS: !isPlain,
    tls: { rejectUnauthorized: true, ...(ca && { ca: readCertificates(file(ca)) }) },
    ...(user && { auth: { user, pass } }),
  }
}

/**
 * Decides what is at fault, which tells the queue how long to wait: the server or the way to it
 * (`destination`), the recipient's mailbox (`address`), or only this one message (`item`).
 */
function classifyError(error: NodemailerError): Failure {
  const { code = error.name, command, responseCode, response } = error
  if (responseCode === undefined) {
    const isCertificate = /certificate/i.test(error.message)
    return { of: 'destination', reason: isCertificate ? `${code} certificate` : code }
  }
  const reason = `${code} ${responseCode}`
  if (command !== 'RCPT TO' && command !== 'DATA') return { of: 'destination', reason }
  // A refusal by policy (status 5.7.x, or "relaying denied") is the operator's to fix, so it does
  // not count against the address.
  const isPolicy = /^\d+[ -]5\.7\.|\brelay(?:ing)?(?: |$)/i.test(String(response))
  const isBadAddress = command === 'RCPT TO' && BAD_ADDRESS_REPLIES.includes(responseCode)
  return { of: isBadAddress && !isPolicy ? 'address' : 'item', reason }
}

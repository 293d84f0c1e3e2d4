/** Talks to the hospital's SMTP server. Its replies quote addresses, so their text stays in here. */
import { once } from 'node:events'
import { connect, isIP } from 'node:net'
import { callbackify } from 'node:util'
import type { NodemailerError, SMTPTransportOptions, Transporter } from 'nodemailer'
import type { OutboxMessage } from '../../client/portal/mail-terms.ts'
import { readTextFile } from '../../host/text.ts'
import { readCertificates } from '../../host/tls.ts'
import { errorCode } from '../../primitives/error.ts'
import type { GatewayConfig } from '../config/config.ts'
import { mailSecretFile, type MailConfig } from '../config/mail.ts'
import { isLoopback } from '../core/listener.ts'
import { AccessTokens, TokenError } from './access-tokens.ts'
import type { SmtpFailure } from './failure.ts'

/** The `mail` section of the configuration, the function that resolves its paths, and `portal.url`. */
export interface SmtpSettings extends MailConfig, Pick<GatewayConfig, 'file'> {
  readonly portalUrl: string | undefined
}

interface SessionParts {
  readonly tokens: AccessTokens
  readonly signal: AbortSignal
}

const SUBMISSION_PORT = 587
const IMPLICIT_TLS_PORT = 465
const SESSION_MS_MAX = 60_000
/** The replies to `RCPT TO` that blame the recipient's address or mailbox. */
const BAD_ADDRESS_REPLIES = [501, 550, 551, 552, 553]

/** Sends one message, and returns the failure if the server does not accept it. `id` is in hex. */
export function sendBySmtp(
  settings: SmtpSettings,
  { id, to, subject, text, language, timeMs }: OutboxMessage & { readonly id: string },
  parts: SessionParts,
): Promise<SmtpFailure | undefined> {
  const { from, fromName = '' } = settings
  return withSmtpSession(settings, parts, (transport) =>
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
): Promise<SmtpFailure | undefined> =>
  withSmtpSession(settings, { tokens: new AccessTokens(), signal }, (transport) =>
    transport.verify(),
  )

/**
 * Runs `work` in one SMTP session. It opens the socket itself, as nodemailer cannot abort a
 * session.
 */
async function withSmtpSession(
  settings: SmtpSettings,
  parts: SessionParts,
  work: (transport: Transporter) => Promise<unknown>,
): Promise<SmtpFailure | undefined> {
  const { createTransport } = await import('nodemailer')
  const { tokens, signal: stopping } = parts
  let options: SMTPTransportOptions
  try {
    options = { ...securityOptions(settings), ...signInOptions(settings, parts) }
  } catch (error) {
    return { of: 'destination', cause: 'file', reason: errorCode(error) ?? (error as Error).name }
  }
  const { host, port = SUBMISSION_PORT } = settings
  const connection = connect({ host, port, noDelay: true })
  const socketFailure = new Promise<never>((_, reject) => connection.on('error', reject))
  const abortSession = (): void => {
    const timeout = Object.assign(new Error('no answer in time'), { code: 'ETIMEDOUT' })
    connection.destroy(timeout)
  }
  const timer = setTimeout(abortSession, stopping.aborted ? 0 : SESSION_MS_MAX)
  stopping.addEventListener('abort', abortSession)
  let hasBegunMessage = false
  try {
    await Promise.race([once(connection, 'connect'), socketFailure])
    const name = greetingName(settings.portalUrl)
    const transport = createTransport({ host, port, connection, name, ...options })
    // Nodemailer reads the message only after the greeting, TLS and the sign-in.
    transport.use('stream', ({ message }, done) => {
      message.processFunc((stream) => {
        hasBegunMessage = true
        return stream
      })
      done()
    })
    await Promise.race([work(transport), socketFailure])
    return undefined
  } catch (error) {
    const failure = classifyError(error as NodemailerError)
    if (failure.cause === 'signIn') tokens.forget()
    const hasReply = (error as NodemailerError).responseCode !== undefined
    return hasBegunMessage && !hasReply ? { ...failure, mayBeSent: true } : failure
  } finally {
    clearTimeout(timer)
    stopping.removeEventListener('abort', abortSession)
    connection.destroy()
  }
}

/**
 * Returns the name for `EHLO`, which is the portal's host name. Servers refuse a name that is not
 * fully qualified, so for any other portal nodemailer falls back to the machine's name.
 */
export function greetingName(portalUrl = ''): string | undefined {
  const hostname = URL.parse(portalUrl)?.hostname.replace(/\.$/, '') ?? ''
  return hostname.includes('.') && isIP(hostname) === 0 ? hostname : undefined
}

/**
 * Builds the TLS options. TLS is required, except for a loopback server for which neither `tls` nor
 * `ca` is set.
 */
export function securityOptions(settings: SmtpSettings): SMTPTransportOptions {
  const { host, port, tls, ca, file } = settings
  const secure = tls === undefined ? port === IMPLICIT_TLS_PORT : tls === 'implicit'
  const isPlain = isLoopback(host) && ca === undefined && tls === undefined
  return {
    secure,
    ignoreTLS: isPlain,
    requireTLS: !isPlain,
    tls: { rejectUnauthorized: true, ...(ca && { ca: readCertificates(file(ca)) }) },
  }
}

/** Reads the secret, and builds the options for a sign-in with a password or with XOAUTH2. */
function signInOptions(
  settings: SmtpSettings,
  { tokens, signal }: SessionParts,
): SMTPTransportOptions {
  const { user, passwordFile, oauth, file } = settings
  const secretFile = mailSecretFile(settings)
  if (user === undefined || secretFile === undefined) return {}
  const secret = readTextFile(file(secretFile)).replace(/\r?\n$/, '')
  if (passwordFile !== undefined) return { auth: { user, pass: secret } }
  // Google refuses a token with a challenge, after which nodemailer asks once for a new one.
  const provisionCallback = callbackify((_user: string, isRenewal: boolean) => {
    if (isRenewal) tokens.forget()
    return tokens.get({ user, oauth }, secret, signal)
  })
  return { auth: { type: 'OAuth2', user, provisionCallback } }
}

/**
 * Decides what is at fault, which tells the queue how long to wait: the server or the way to it
 * (`destination`), the recipient's mailbox (`address`), or only this one message (`item`).
 */
function classifyError(error: NodemailerError): SmtpFailure {
  if (error instanceof TokenError)
    return { of: 'destination', cause: error.failureCause, reason: error.message }
  const { code = error.name, command, responseCode, response = '' } = error
  const enhancedStatus = /^\d+[ -]([245]\.\d{1,3}\.\d{1,3})\b/.exec(response)?.[1]
  const reason = [code, responseCode, enhancedStatus].filter(Boolean).join(' ')
  // A directory may count a sign-in as failed although the server calls the refusal temporary.
  if (code === 'EAUTH') return { of: 'destination', cause: 'signIn', reason }
  if (responseCode === undefined && /certificate/i.test(error.message))
    return { of: 'destination', cause: 'tls', reason: `${code} certificate` }

  const isPermanent = responseCode !== undefined && responseCode >= 500
  if (code === 'ETLS') return { of: 'destination', cause: 'tls', reason, isPermanent }
  if (responseCode === undefined || (command !== 'RCPT TO' && command !== 'DATA'))
    return { of: 'destination', cause: isPermanent ? 'refused' : 'connection', reason, isPermanent }

  // A refusal by policy (status 5.7.x, or "relaying denied") is the operator's to fix, so it does
  // not count against the address.
  const isPolicy = /^\d+[ -]5\.7\.|\brelay(?:ing)?(?: |$)/i.test(response)
  const isBadAddress = command === 'RCPT TO' && BAD_ADDRESS_REPLIES.includes(responseCode)
  const of = isBadAddress && !isPolicy ? 'address' : 'item'
  return { of, cause: 'refused', reason, isPermanent }
}

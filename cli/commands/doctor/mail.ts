/** Checks that the SMTP server accepts the gateway, and that no e-mail is stuck. It sends nothing. */
import { existsSync } from 'node:fs'
import { probeSmtp, type SmtpSettings } from '../../../gateway/mail/smtp.ts'
import { ASK_MS, askGatewayMetrics } from './ask.ts'
import { findingsOf, type Finding } from './finding.ts'
import type { Site } from './site.ts'

/** As in the alert SteleEmailDelayed. */
const DELAY_SECONDS_MAX = 300
const NEXT = 'Patients are not told of emergencies and requests. See docs/operators/mail.md.'

const found = findingsOf('mail')

export async function checkMail(site: Site): Promise<Finding[]> {
  if (site.gateway?.mail === undefined) return []
  const { mail, file } = site.gateway
  return [await checkServer({ ...mail, file }), ...(await checkQueue(site))]
}

async function checkServer(settings: SmtpSettings): Promise<Finding> {
  const { host, passwordFile, file } = settings
  // Only the gateway's own service may be able to see the file.
  if (passwordFile !== undefined && !existsSync(file(passwordFile)))
    return found.skipped(`cannot find ${file(passwordFile)}`, "Run this as the gateway's user.")
  const failure = await probeSmtp(settings, AbortSignal.timeout(ASK_MS))
  if (failure === undefined) return found.ok(`the SMTP server ${host} accepts the gateway`)
  return found.fail(`the SMTP server ${host} cannot be used (${failure.reason})`, NEXT)
}

async function checkQueue(site: Site): Promise<Finding[]> {
  const seconds = (await askGatewayMetrics(site)).get('mail_delay_seconds') ?? 0
  if (seconds > DELAY_SECONDS_MAX)
    return [found.warn(`e-mail has waited for ${Math.floor(seconds / 60)} minutes`, NEXT)]
  return []
}

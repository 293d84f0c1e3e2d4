import { hostname, userInfo } from 'node:os'
import { resolve } from 'node:path'
import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import { SteleError } from '../../primitives/error.ts'
import { DETAILS_LIMITS } from '../../privacy/audit-details.ts'
import type { AuditDetails } from '../../privacy/audit-details.ts'
import { readTextFile } from '../../host/text.ts'
import { selectedContext } from './contexts/context-selection.ts'

export interface DetailsOptions { readonly details?: string; readonly reason?: string; readonly wallet: string; readonly context?: string }

/** Adds the two ways to state who asks and why; `detailsOf` reads them. */
export function detailsOptions(command: Command): Command {
  return command
    .addOption(new Option('--reason <text>', 'why you ask, for the audit trail, with your name and this machine\'s; it is encrypted for the patient and the auditors').argParser(parseReason).conflicts('details'))
    .option('--details <file>', 'JSON file {"who", "device", "reason"}, instead of --reason, which other users of this machine can see in the process list')
}

function parseReason(value: string): string {
  if (value.trim() === '' || value.length > DETAILS_LIMITS.reasonMax) throw new InvalidArgumentError(`Expected 1 to ${DETAILS_LIMITS.reasonMax} characters.`)
  return value
}

/** With `--reason`, the name is the one that the context has for the wallet, or else the login name. */
export function detailsOf(options: DetailsOptions): AuditDetails {
  const { details, reason } = options
  if (details !== undefined) return readDetails(details)
  if (reason === undefined) throw new SteleError({ code: 'USAGE_DETAILS', message: 'say why you ask, with --reason TEXT or --details FILE' })
  const person = selectedContext(options)?.people.find(({ wallet }) => wallet === resolve(options.wallet))
  return { who: person?.fullName ?? person?.name ?? userInfo().username, device: hostname(), reason }
}

/** Who asks, on which device and why, from a JSON file: a command line could be read by everybody on the machine. `USAGE_DETAILS`. */
export function readDetails(path: string): AuditDetails {
  let json: unknown
  try {
    json = JSON.parse(readTextFile(path))
  } catch (cause) {
    throw new SteleError({ code: 'USAGE_DETAILS', message: 'the details file cannot be read as JSON', details: { path }, cause })
  }
  const { who, device = '', reason = '' } = (typeof json === 'object' && json !== null ? json : {}) as Record<string, unknown>
  if (typeof who !== 'string' || who === '' || typeof device !== 'string' || typeof reason !== 'string') {
    throw new SteleError({ code: 'USAGE_DETAILS', message: 'the details file must contain {"who": …, "device": …, "reason": …}', details: { path } })
  }
  return { who, device, reason }
}

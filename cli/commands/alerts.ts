/** `stele alerts`: what a privacy officer should look at. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { describeAlerts, listAlerts, watchAlerts } from '../../client/actions/audit/alerts.ts'
import type { Client } from '../../client/create-client.ts'
import { ALERT_RULES } from '../../primitives/rows/access-alerts.ts'
import type { RpcAlert } from '../../primitives/rpc-types.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { gapText, timeText } from '../support/text/audit-text.ts'
import { openPerson } from '../support/command-options.ts'
import { personOptions } from '../support/options/network-options.ts'
import type { PersonOptions } from '../support/command-options.ts'
import { dateRangeOptions, rangeOf } from '../support/options/date-range.ts'
import type { DateRangeOptions } from '../support/options/date-range.ts'
import { dim, print, printJson, say, suggest } from '../support/output.ts'

interface AlertsOptions extends PersonOptions, DateRangeOptions {
  readonly follow?: boolean
}

const DEFAULT_DAYS = 30
const PATIENTS_SHOWN = 5

const HELP = `
For auditors. An alert is raised when one account, among your institution's patients,
  bulk-reading           is given access to ${ALERT_RULES['bulk-reading'].threshold} different patients within an hour
  repeated-denials       is refused ${ALERT_RULES['repeated-denials'].threshold} times within an hour
  repeated-break-glass   declares ${ALERT_RULES['repeated-break-glass'].threshold} emergencies within 24 hours
and when a client of your gateway
  new-client-key         gets a new key, secret or key address

Examples:
  stele alerts --wallet auditor.json
  stele alerts --wallet auditor.json --since 2026-01-01 --until 2026-03-31 --json
  stele alerts --wallet auditor.json --follow --json      one line for each alert`

export function register(program: Command): void {
  const alerts = program
    .command('alerts')
    .description(
      'show alerts for bulk reading, repeated denials, repeated break-glass and new client keys',
    )
  dateRangeOptions(personOptions(alerts), `${DEFAULT_DAYS} days ago`)
    .addOption(new Option('--follow', 'then print new alerts until interrupted').conflicts('until'))
    .addHelpText('after', HELP)
    .action(run)
}

async function run(options: AlertsOptions): Promise<void> {
  const range = rangeOf(options, Date.now() - DEFAULT_DAYS * DAY_MS)
  const { client } = await openPerson(options)
  try {
    const { alerts, cursor, stale } = await listAlerts(client, range)
    if (stale) say('warning: the node has no leader, so the newest alerts may be missing')
    await show(client, alerts, options)
    if (options.follow === true) await follow(client, cursor, options)
    else if (alerts.length > 0)
      suggest('see what an account did with `stele audit export --all-patients --requester ID`')
    else if (options.json !== true) print('no alerts')
  } finally {
    await client.transport.close()
  }
}

/** Ends only with an error. */
async function follow(client: Client, after: string, options: AlertsOptions): Promise<void> {
  const { promise: failed, reject: onError } = Promise.withResolvers<never>()
  let showing = Promise.resolve()
  const onEvent = (alert: RpcAlert): void => {
    showing = showing.then(() => show(client, [alert], options)).catch(onError)
  }
  const watch = await watchAlerts(client, { onEvent, onError }, { after })
  say('waiting for new alerts; press Ctrl-C to stop')
  await failed.finally(() => watch.close())
}

async function show(
  client: Client,
  listed: readonly RpcAlert[],
  { json, follow: isFollowing }: AlertsOptions,
): Promise<void> {
  const { alerts, gaps } = await describeAlerts(client, listed)
  for (const gap of gaps) say(gapText(gap))
  if (json === true) return isFollowing === true ? alerts.forEach(printJson) : printJson(alerts)
  for (const { timeMs, outageAtMs, kind, sentence, requester, patients } of alerts) {
    const shown = patients.slice(0, PATIENTS_SHOWN).map((id) => id.slice(0, 12))
    const rest = patients.length - shown.length
    print(`${timeText(outageAtMs ?? timeMs)}  ${kind}: ${sentence}`)
    print(dim(`  account ${requester}`))
    if (shown.length > 0)
      print(dim(`  patients ${shown.join(', ')}${rest > 0 ? ` and ${rest} more` : ''}`))
  }
}

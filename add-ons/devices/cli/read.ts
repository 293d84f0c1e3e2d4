/** `stele device series`, `alerts`, `prove` and `verify`. */
import { Option, type Command } from 'commander'
import { listPatients } from '../../../client/actions/list-patients.ts'
import { createClient, type Client } from '../../../client/create-client.ts'
import { listWatchedPatients } from '../client/api.ts'
import { verifyPointProof } from '../client/batch.ts'
import { deviceError } from '../client/errors.ts'
import { DeviceAlerts, proveDevicePoints, readDeviceSeries } from '../client/read.ts'
import type { DeviceAlert, DeviceRead } from '../client/read.ts'
import { summaryValue, type DeviceSeries } from '../client/series.ts'
import { fallback } from '../../../client/transports/fallback.ts'
import { webSocket } from '../../../client/transports/web-socket.ts'
import { tlsFromEnvironment } from '../../../institution/core/node-transports.ts'
import { connectionOptions } from '../../../host/node-access.ts'
import { readTextFile } from '../../../host/text.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { PURPOSES, type Purpose } from '../../../primitives/calls/purposes.ts'
import { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'
import {
  detailsOf,
  detailsOptions,
  type DetailsOptions,
} from '../../../cli/support/audit-details-file.ts'
import { hexBytes, integer, openPerson } from '../../../cli/support/command-options.ts'
import { personOptions } from '../../../cli/support/options/network-options.ts'
import { measureOption } from './options.ts'
import { portalOptions, portalsOf, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { EXIT, explain, print, printJson, say, table } from '../../../cli/support/output.ts'
import { patientId } from '../../../cli/support/names/references.ts'
import { instant, timeText } from '../../../cli/support/usage.ts'

interface ReadOptions extends PortalOptions, DetailsOptions {
  readonly subject?: Uint8Array
  readonly purpose: Purpose
  readonly measure?: Measure
  readonly days?: number
  readonly at?: number
  readonly follow?: boolean
}

function readOptions(command: Command, whose: string): Command {
  const purpose = new Option('--purpose <code>', 'why you read, as an HL7 purpose-of-use code')
  return detailsOptions(command)
    .option(
      '--subject <account>',
      `name or account id of the patient (default: ${whose})`,
      patientId,
    )
    .addOption(purpose.choices(PURPOSES).default('TREAT'))
}

export function registerDeviceRead(device: Command): void {
  readOptions(personOptions(device.command('series')), 'yourself')
    .description('read the points of devices; --json prints every point')
    .addOption(measureOption())
    .option('--days <n>', 'only the newest days of each measure', integer(1, 36_525))
    .addHelpText(
      'after',
      `
Examples:
  stele device series --as ana
  stele device series --subject ben --measure heart-rate --days 7 --as rao --reason follow-up --json`,
    )
    .action(series)

  readOptions(portalOptions(device.command('alerts')), 'all who send you alerts')
    .description("list the last 30 days' alerts that patients send to you")
    .option('--follow', 'then print new alerts until interrupted')
    .addHelpText('after', '\nExample:\n  stele device alerts --follow --as rao --reason monitoring')
    .action(alerts)

  readOptions(personOptions(device.command('prove')), 'yourself')
    .description('print a proof that a device signed one point; it shows no other point')
    .addOption(measureOption().makeOptionMandatory())
    .requiredOption('--at <time>', 'when the point starts', instant)
    .addHelpText(
      'after',
      '\nExample:\n  stele device prove --measure heart-rate --at 2025-03-09T14:30:00Z --as ana > proof.json',
    )
    .action((options: ReadOptions) =>
      withReader(options, async (client, input) => {
        const asked = { ...input, measure: options.measure!, startMs: options.at! }
        printJson(await proveDevicePoints(client, asked))
      }),
    )

  device
    .command('verify')
    .description('check the proof of a point; needs no node')
    .argument('<file>', 'the output of `stele device prove`')
    .requiredOption('--key <hex>', "the device's public key, from a source you trust", hexBytes(32))
    .option('--json', 'print JSON')
    .addHelpText('after', '\nExample:\n  stele device verify proof.json --key 3d4017c3…')
    .action(verify)
}

async function withReader(
  options: ReadOptions,
  work: (client: Client, input: DeviceRead) => Promise<void>,
): Promise<void> {
  const { client } = await openPerson(options)
  try {
    const { subject = client.signer().id, purpose } = options
    const isOwn = toHex(subject) === toHex(client.signer().id)
    const details =
      isOwn && (options.details ?? options.reason) === undefined
        ? { who: 'the holder of the account', device: '', reason: '' }
        : detailsOf(options)
    await work(client, { subject, purpose, details })
  } finally {
    await client.transport.close()
  }
}

const valueText = (measure: Measure, value: number): string =>
  `${Number(value.toFixed(2))} ${MEASURES[measure].unit.replaceAll(/[{}[\]]/g, '')}`

function seriesRow({ measure, key, source, points, suspect }: DeviceSeries): string[] {
  const kind = MEASURES[measure].isCumulative ? 'total' : 'mean'
  const value = points.length > 0 && `${kind} ${valueText(measure, summaryValue(measure, points))}`
  const period = [timeText(points[0]?.[0]), timeText(points.at(-1)?.[1])]
  const counts = [`${points.length}`, `${suspect}`]
  return [measure, key.slice(0, 12), source || '-', ...counts, value || '-', ...period]
}

const series = (options: ReadOptions): Promise<void> =>
  withReader(options, async (client, input) => {
    const { measure, days } = options
    const found = await readDeviceSeries(client, { ...input, measure, days })
    const heading = ['MEASURE', 'DEVICE', 'SOURCE', 'POINTS', 'STOLEN', 'VALUE', 'FROM', 'TO']
    if (options.json === true) printJson(found)
    else print(found.length === 0 ? 'no points' : table([heading, ...found.map(seriesRow)]))
  })

async function alerts(options: ReadOptions): Promise<void> {
  const { purpose, json, follow } = options
  const details = detailsOf(options)
  const { chain, account, transport: http } = (await openPerson(options)).client
  const tls = connectionOptions(tlsFromEnvironment())
  const sockets = options.rpc.map((url) =>
    webSocket(url.replace(/^http/, 'ws').replace(/\/?$/, '/ws'), tls),
  )
  const client = createClient({ chain, account: account!, transport: fallback(sockets) })
  const warn = (what: string, error: unknown): void => {
    say(`warning: no alerts of ${what}: ${explain(error)}`)
    process.exitCode = EXIT.incomplete
  }
  try {
    const { patients, failed } = options.subject
      ? { patients: [{ subject: options.subject }], failed: [] }
      : await listWatchedPatients(client, await portalsOf(client, options))
    for (const { member, error } of failed) warn(`member ${member}`, error)
    if (patients.length === 0) say('no patient sends you alerts')
    const names = await namesOf(client)
    const shown = new Set<string>()
    const all: object[] = []
    const ofPatient = async ({ subject }: { readonly subject: Uint8Array }): Promise<void> => {
      const patient = names.get(toHex(subject)) || toHex(subject).slice(0, 12)
      const show = (list: readonly DeviceAlert[]): void => {
        for (const alert of list.toReversed()) {
          // An alert shows again when its device is reported stolen.
          if (shown.size === shown.add(`${alert.id} ${alert.isSuspect}`).size) continue
          if (json !== true) print(alertText(patient, alert))
          else if (follow === true) printJson({ subject, ...alert })
          else all.push({ subject, ...alert })
        }
      }
      const reader = new DeviceAlerts(client, { subject, purpose, details })
      const { signal } = new AbortController()
      await (follow === true ? reader.follow(show, signal) : reader.read().then(show)).catch(
        (error: unknown) => warn(table([[patient]]), error),
      )
    }
    if (follow === true && patients.length > 0) say('waiting for alerts; press Ctrl-C to stop')
    await Promise.all(patients.map(ofPatient))
    if (json === true && follow !== true) printJson(all)
    else if (json !== true && patients.length > 0 && shown.size === 0) print('no alerts')
  } finally {
    await Promise.all([client.transport.close(), http.close()])
  }
}

async function namesOf(client: Client): Promise<Map<string, string>> {
  const { patients } = await listPatients(client)
  return new Map(
    patients.flatMap(({ name, accounts }) => accounts.map(({ subject }) => [toHex(subject), name])),
  )
}

function alertText(patient: string, alert: DeviceAlert): string {
  const { measure, point, above, below, isSuspect } = alert
  const limit = above === undefined ? `below ${below}` : `above ${above}`
  const text = `${MEASURES[measure].display} ${valueText(measure, point[2])}, ${limit}`
  return table([[timeText(point[1]), patient, text, isSuspect ? '(device reported stolen)' : '']])
}

function verify(
  file: string,
  options: { readonly key: Uint8Array; readonly json?: boolean },
): void {
  const text = readTextFile(file)
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch (cause) {
    throw deviceError('DEVICE_PROOF_INVALID', 'the file is not JSON', cause)
  }
  const points = [json]
    .flat()
    .map(verifyPointProof)
    .filter(({ key }) => key === toHex(options.key))
    .map(({ measure, point: [startMs, endMs, value] }) => ({ measure, startMs, endMs, value }))
  if (points.length === 0)
    throw deviceError('DEVICE_PROOF_INVALID', 'this key signed no point of the file')
  if (options.json === true) return printJson({ status: 'valid', points })
  for (const { measure, startMs, endMs, value } of points) {
    const period = [...new Set([startMs, endMs])].map(timeText).join(' to ')
    print(`valid: the device signed ${measure} ${valueText(measure, value)}, ${period}`)
  }
}

/** `stele device key`, `register`, `list`, `flush`, `revoke` and `alert`. */
import { randomBytes } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import { InvalidArgumentError, Option, type Command } from 'commander'
import { flushDevices, listDevices, registerDevice } from '../client/api.ts'
import { removeAlertRule, revokeDevice, setAlertRule } from '../client/api.ts'
import type { AlertRule, DeviceList } from '../client/api.ts'
import type { Threshold } from '../client/entries.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Measure } from '../../../primitives/terminology/measures.ts'
import { measureOption, readDeviceKey } from './options.ts'
import type { PortalOptions } from '../../../cli/support/open-portal.ts'
import { portalOptions, withPortal } from '../../../cli/support/open-portal.ts'
import { print, printJson, table } from '../../../cli/support/output.ts'
import { accountId } from '../../../cli/support/names/references.ts'
import { instant, timeText, usage } from '../../../cli/support/usage.ts'

interface AlertOptions extends PortalOptions, Threshold {
  readonly measure?: Measure
  readonly carer?: Uint8Array
  readonly remove?: string
}

const examples = (...lines: string[]): string => `\nExamples:\n  ${lines.join('\n  ')}`

function report({ json }: { readonly json?: boolean }, value: object, text: string): void {
  if (json === true) printJson(value)
  else print(text)
}

function decimal(text: string): number {
  if (!/^\d+(?:\.\d+)?$/.test(text)) throw new InvalidArgumentError('Expected a number, as 38.5.')
  return Number(text)
}

export function registerDeviceSettings(device: Command): void {
  device
    .command('key')
    .description("print a device's public key, and create its key file if there is none")
    .argument('<file>', 'file of the private key; it is not encrypted')
    .option('--json', 'print JSON')
    .addHelpText('after', examples('stele device key watch.key'))
    .action((file: string, options: { readonly json?: boolean }) => {
      const flags = { flag: 'wx', mode: 0o600, flush: true }
      if (!existsSync(file)) writeFileSync(file, `${randomBytes(32).toString('hex')}\n`, flags)
      const key = toHex(readDeviceKey(file).publicKey)
      report(options, { key }, key)
    })

  portalOptions(device.command('register'))
    .description('register a device, and consent to its adding data to your chart')
    .argument('<key>', "the device's public key, in hex")
    .requiredOption('--label <text>', 'your name for it; the ledger does not show it')
    .addHelpText(
      'after',
      examples('stele device register $(stele device key watch.key) --label Watch --as ana'),
    )
    .action((key: string, options: PortalOptions & { readonly label: string }) =>
      withPortal(options, async ({ client, at }) => {
        const registered = await registerDevice(client, at, { key, label: options.label })
        report(options, registered, 'registered; the device may now send data')
      }),
    )

  portalOptions(device.command('list'))
    .description('list your devices and alert rules')
    .addHelpText('after', examples('stele device list --as ana'))
    .action((options: PortalOptions) =>
      withPortal(options, async ({ client, at }) => {
        const list = await listDevices(client, at)
        report(options, list, listText(list))
      }),
    )

  portalOptions(device.command('flush'))
    .description('store the points that wait at the gateway in your chart now')
    .addHelpText('after', examples('stele device flush --as ana'))
    .action((options: PortalOptions) =>
      withPortal(options, async ({ client, at }) => {
        await flushDevices(client, at)
        report(options, { status: 'stored' }, 'all points are in the chart')
      }),
    )

  portalOptions(device.command('revoke'))
    .description('stop a device from adding data, or report it stolen')
    .argument('<device>', 'its label, or the start of its key')
    .option('--stolen-since <time>', 'also mark its points from then on; permanent', instant)
    .addHelpText(
      'after',
      examples(
        'stele device revoke Watch --as ana',
        'stele device revoke Watch --stolen-since 2025-03-09T14:00:00Z --as ana',
      ),
    )
    .action(revoke)

  portalOptions(device.command('alert'))
    .description('tell a carer when a value passes a threshold')
    .addOption(measureOption())
    .option('--above <value>', 'threshold, in the unit of the measure', decimal)
    .option('--below <value>', 'the same, for low values', decimal)
    .option('--carer <account>', 'name or id of someone who may read your device data', accountId)
    .addOption(
      new Option('--remove <id>', 'remove a rule that `stele device list` shows').conflicts([
        'measure',
        'above',
        'below',
        'carer',
      ]),
    )
    .addHelpText(
      'after',
      examples('stele device alert --measure heart-rate --above 150 --carer rao --as ana'),
    )
    .action(alert)
}

const ruleText = ({ measure, above, below }: AlertRule): string =>
  above === undefined ? `${measure} below ${below}` : `${measure} above ${above}`

function listText({ devices, rules }: DeviceList): string {
  const deviceRows = devices.map(({ label, key, state, stolenSinceMs, lastDataMs, waiting }) => [
    label,
    key.slice(0, 12),
    state === 'stolen' ? `stolen since ${timeText(stolenSinceMs)}` : state,
    timeText(lastDataMs),
    `${waiting}`,
  ])
  const ruleRows = rules.map((rule) => [
    rule.id,
    ruleText(rule),
    `${rule.carer.slice(0, 12)}${rule.hasConsent ? '' : ' (no consent, so not told)'}`,
  ])
  const heading = ['DEVICE', 'KEY', 'STATE', 'LAST DATA', 'WAITING POINTS']
  return [
    devices.length === 0 ? 'no devices' : table([heading, ...deviceRows]),
    ...(rules.length === 0 ? [] : [table([['ALERT', 'WHEN', 'CARER'], ...ruleRows])]),
  ].join('\n\n')
}

function revoke(
  name: string,
  options: PortalOptions & { readonly stolenSince?: number },
): Promise<void> {
  const { stolenSince } = options
  if (stolenSince !== undefined && stolenSince > Date.now())
    throw usage('--stolen-since is in the future')
  return withPortal(options, async ({ client, at }) => {
    const [found, ...others] = (await listDevices(client, at)).devices.filter(
      ({ label, key }) =>
        label.toLowerCase() === name.toLowerCase() || (name.length >= 6 && key.startsWith(name)),
    )
    if (found === undefined || others.length > 0)
      throw usage(
        `${found ? 'several devices match' : 'no device matches'}; see \`stele device list\``,
      )
    await revokeDevice(client, at, found, stolenSince)
    const marked =
      stolenSince === undefined ? '' : `; points from ${timeText(stolenSince)} are marked`
    report(options, { key: found.key, status: 'revoked' }, `revoked${marked}`)
  })
}

function alert(options: AlertOptions): Promise<void> {
  const { measure, carer, above, below, remove } = options
  if (remove !== undefined) {
    return withPortal(options, async ({ client, at }) => {
      await removeAlertRule(client, at, remove)
      report(options, { id: remove, status: 'removed' }, `there is no rule ${remove} any more`)
    })
  }
  if (!measure || !carer || (above === undefined) === (below === undefined))
    throw usage('give --measure, --carer, and one of --above and --below')
  const threshold = above === undefined ? { below: below! } : { above }
  return withPortal(options, async ({ client, at }) => {
    const rule = await setAlertRule(client, at, { measure, carer: toHex(carer), ...threshold })
    report(options, rule, `rule ${rule.id}: ${ruleText(rule)}`)
  })
}

/** `stele device`: data from wearables and home devices. */
import type { Command } from 'commander'
import { registerDeviceCheck } from './check.ts'
import { registerDeviceRead } from './read.ts'
import { registerDeviceSend } from './send.ts'
import { registerDeviceSettings } from './settings.ts'

export function register(program: Command): void {
  const device = program
    .command('device')
    .description('register wearables and home devices, and send and read their data')
    .addHelpText(
      'after',
      `
Examples:
  stele device import export.zip --as ana
  stele device series --as ana

See docs/add-ons/devices.md.`,
    )
  registerDeviceCheck(device)
  registerDeviceSettings(device)
  registerDeviceSend(device)
  registerDeviceRead(device)
}

/** `stele device`: data from wearables and home devices. */
import type { Command } from 'commander'
import { registerDeviceCheck } from './device-check.ts'

export function register(program: Command): void {
  const device = program.command('device').description('read data from wearables and home devices')
  registerDeviceCheck(device)
}

/** What this add-on brings to the command line and to the services that it starts. */
import type { AddOn } from '../../cli/support/add-on.ts'

export const devices: AddOn = {
  command: { name: 'device', load: () => import('./cli/device.ts') },
  errors: async () => [
    (await import('./client/errors.ts')).DEVICE_ERRORS,
    (await import('./interop/errors.ts')).WEARABLE_ERRORS,
  ],
  gateway: async () => ({ portal: (await import('./gateway/routes.ts')).serveDevices }),
}

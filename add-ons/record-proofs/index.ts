/** What this add-on brings to the command line and to the services that it starts. */
import type { AddOn } from '../../cli/support/add-on.ts'

export const recordProofs: AddOn = {
  command: { name: 'prove', load: () => import('./cli/prove.ts') },
  gateway: async () => ({ portal: (await import('./gateway/routes.ts')).serveProofs }),
  custodian: async () => (await import('./custodian/service.ts')).createService,
}

/** What this add-on brings to the command line and to the services that it starts. */
import type { AddOn } from '../../cli/support/add-on.ts'

export const genomics: AddOn = {
  command: { name: 'genome', load: () => import('./cli/genome.ts') },
  errors: async () => [(await import('./gateway/errors.ts')).BEACON_ERRORS],
  gateway: async () => ({
    portal: (await import('./gateway/choices.ts')).serveGenomeChoices,
    fhir: (await import('./gateway/routes.ts')).serveBeacon,
  }),
  custodian: async () => (await import('./custodian/service.ts')).createService,
}

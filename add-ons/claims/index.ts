/** What this add-on brings to the command line and to the services that it starts. */
import type { AddOn } from '../../cli/support/add-on.ts'

export const claims: AddOn = {
  command: { name: 'claim', load: () => import('./cli/claim.ts') },
  errors: async () => [
    (await import('./gateway/errors.ts')).CLAIM_ERRORS,
    (await import('./interop/errors.ts')).CLAIM_FILE_ERRORS,
  ],
  gateway: async () => ({ portal: (await import('./gateway/routes.ts')).serveClaims }),
  custodian: async () => (await import('./custodian/service.ts')).createService,
  sampleFeature: {
    settings: { kind: 'claims', value: { payers: [4] } },
    prepare: async (voters) => (await import('./cli/payer-policy.ts')).allowPayers(voters),
  },
}

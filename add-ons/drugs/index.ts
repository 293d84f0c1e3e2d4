/** What this add-on brings to the command line and to the services that it starts. */
import type { AddOn } from '../../cli/support/add-on.ts'

export const drugs: AddOn = {
  command: { name: 'drug', load: () => import('./cli/drug.ts') },
  errors: async () => [
    (await import('./gateway/errors.ts')).DRUG_ERRORS,
    (await import('./interop/epcis/errors.ts')).EPCIS_ERRORS,
    (await import('./interop/gs1/errors.ts')).GS1_ERRORS,
  ],
  gateway: async () => ({ portal: (await import('./gateway/routes.ts')).serveDrugs }),
  sampleFeature: {
    settings: {
      kind: 'drugs',
      value: {
        manufacturers: [{ member: 4, prefixes: ['9521004'] }],
        wholesalers: [{ member: 3, prefixes: ['9521003'] }],
        pharmacies: [
          { member: 1, prefixes: ['9521001'] },
          { member: 2, prefixes: ['9521002'] },
        ],
        regulators: [3],
      },
    },
  },
}

/** What this add-on brings to the command line and to the services that it starts. */
import type { AddOn } from '../../cli/support/add-on.ts'

export const coin: AddOn = {
  command: { name: 'coin', load: () => import('./cli/coin.ts') },
  errors: async () => [(await import('./client/errors.ts')).COIN_ERRORS],
  gateway: async () => ({ portal: (await import('./gateway/routes.ts')).serveCoin }),
  sampleFeature: {
    settings: {
      kind: 'coin',
      value: {
        confirmers: [1],
        coinsPerMonth: 10_000,
        poolPercent: 20,
        purchasesPerMonth: 10_000_000,
        approvers: [1],
        poolPerCost: 5000,
        poolPerYear: 20_000,
        rewardPerPerson: 100,
      },
    },
  },
}

/** What a device does with the invitation of a recovery: it keeps the keys, and waits. */
import type { JoinKind } from '../account/join-kind.ts'

export const joinAgain: JoinKind = {
  addKeys: (wallet, member) => wallet.addRecovery(member),
  accept: ({ vault, joining: { seed, name, birthDate } }) =>
    vault.change(({ wallet, joinings, recoveries = [] }) => ({
      wallet: { ...wallet, holder: wallet.holder ?? { name, birthDate: birthDate! } },
      joinings: joinings.filter((each) => each.seed !== seed),
      recoveries: [...recoveries.filter((each) => each.seed !== seed), { seed }],
    })),
  nextPath: '/account/recovery',
}

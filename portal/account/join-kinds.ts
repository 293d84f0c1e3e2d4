/** Lists what a device does with each kind of invitation. */
import { checkAccount } from 'stele'
import { finishRecovery } from 'stele/family'
import type { Invitee } from 'stele/portal'
import type { JoinKind } from './join-kind.ts'
import { joinAgain } from '../recovery/join-again.ts'

export const JOIN_KINDS: Readonly<Record<Invitee['kind'], JoinKind>> = {
  patient: {
    addKeys: (wallet, member) => wallet.addRecovery(member),
    async accept({ network, wallet, account, member, joining: { name, birthDate } }) {
      await finishRecovery(network.client, wallet, { account, member })
      wallet.setHolder(wallet.holder ?? { name, birthDate: birthDate! })
    },
  },
  recovery: joinAgain,
  representative: {
    addKeys: (wallet, member) => wallet.addActing(member),
    lastPath: '/helping',
    async accept({ network, wallet, account, index, joining }) {
      wallet.setAccount(index, account)
      await checkAccount(network.client, wallet, index)
      const { name, birthDate } = joining.representative ?? joining
      wallet.setHolder(wallet.holder ?? { name, birthDate: birthDate! })
    },
  },
  staff: {
    addKeys: (wallet, member) => wallet.addRelation(member),
    async accept({ network, wallet, account, index }) {
      wallet.setAccount(index, account)
      await checkAccount(network.client, wallet, index)
    },
  },
}

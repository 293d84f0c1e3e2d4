/** A patient's accounts as a card, and changes that go to each of them. */
import type { Client } from 'stele'
import type { EmergencyCard } from 'stele/emergency'
import type { Network } from '../app/network.ts'
import type { Session } from '../app/session.ts'
import { text } from '../text/emergency.ts'
import { joinWords } from '../ui/format.ts'
import { UserError } from '../ui/states.tsx'

/** A suspended account may not look up other people. */
export const clientOf = ({ patientAccounts, actingAccounts, staff }: Session): Client =>
  (
    [...patientAccounts, ...actingAccounts].find(({ suspended }) => !suspended) ??
    patientAccounts[0] ??
    staff!
  ).client

export const cardOf = ({ wallet, patientAccounts }: Session): EmergencyCard => ({
  chain: wallet.chain,
  accounts: patientAccounts.map(({ subject }) => subject),
})

export const hospitalsOf = (network: Network, places: readonly { member: number }[]): string =>
  joinWords([...new Set(places.map(({ member }) => network.institution(member).name))])

/** Throws unless the change worked at every hospital. */
export function requireAll(
  network: Network,
  outcomes: readonly { readonly member: number; readonly error?: unknown }[],
): void {
  const failed = outcomes.filter(({ error }) => error !== undefined)
  if (failed.length === 0) return
  throw failed.length === outcomes.length
    ? failed[0]!.error
    : new UserError(text.notAt(hospitalsOf(network, failed)))
}

/** Tells a patient which of her hospitals can read her chart in an outage. */
import type { JSX } from 'preact'
import { getOutageReads } from 'stele'
import type { Network } from '../app/network.ts'
import { useNetwork, useSession, type OwnAccount } from '../app/session.ts'
import { text } from '../text/home-cards.ts'
import { joinWords } from '../ui/format.ts'
import { useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'

/** The names of the hospitals that keep her charts now, and have turned it on. */
async function listReaders(network: Network, accounts: readonly OwnAccount[]): Promise<string[]> {
  const names = await Promise.all(
    accounts.map(async ({ client, member: enroller }) => {
      const { member, name } = network.institution(network.institution(enroller).member)
      return (await getOutageReads(client, { member })).isOn ? [name] : []
    }),
  )
  return [...new Set(names.flat())]
}

export function OutageCard(): JSX.Element | null {
  const network = useNetwork()
  const { patientAccounts } = useSession()
  const readers = useLoad(() => listReaders(network, patientAccounts), [patientAccounts])
  if (readers.error !== undefined) return <Note tone="warning">{text.outageUnread}</Note>
  if (!readers.value?.length) return null
  return (
    <Card title={text.outage}>
      <p>{text.outageReads(joinWords(readers.value), readers.value.length)}</p>
    </Card>
  )
}

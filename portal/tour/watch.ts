/** Watches the network and the screens for what the tour's steps ask for. */
import { useEffect, useMemo } from 'preact/hooks'
import { createClient, importWallet, listPatients, toHex, type Client } from 'stele'
import { NetworkMonitor, type SampleNode } from 'stele/portal'
import { fetchJson, type Network } from '../app/network.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { useLoad, type Load } from '../ui/load.tsx'
import { judgeNodes, type NodeState } from './node-state.ts'

const PAUSE_MS = 1_500

/** Loads again a moment after each answer or failure. */
function usePolling<T>(load: (signal: AbortSignal) => Promise<T>, inputs: unknown[]): Load<T> {
  // A new object for each answer restarts the timer, even if the answer is the same.
  const { value, error, reload } = useLoad(async (signal) => ({ of: await load(signal) }), inputs)
  useEffect(() => {
    if (value === undefined && error === undefined) return
    const timer = setTimeout(reload, PAUSE_MS)
    return () => clearTimeout(timer)
  }, [value, error])
  return { value: value?.of, error, reload }
}

let doctor: Client | undefined

/** Returns a client that signs as Dr Rao, whose wallet a sample network gives to anyone. */
export async function doctorClient({ client: { transport, chain } }: Network): Promise<Client> {
  if (doctor !== undefined) return doctor
  const wallet = importWallet(await fetchJson('samples/rao'))
  doctor = createClient({ transport, chain, account: wallet.account(0) })
  return doctor
}

/** Whether Dr Rao's list has all accounts of the signed-in patient. Listing makes no audit entry. */
export function useIsShared(): Load<boolean> {
  const network = useNetwork()
  const { patientAccounts } = useSession()
  return usePolling(
    async (signal) => {
      const { patients } = await listPatients(await doctorClient(network), { signal })
      const listed = patients.flatMap(({ accounts }) => accounts.map((each) => toHex(each.subject)))
      return patientAccounts.every(({ subject }) => listed.includes(toHex(subject)))
    },
    [network, patientAccounts],
  )
}

export function useNodeState(): Load<NodeState> {
  const { client } = useNetwork()
  const monitor = useMemo(() => new NetworkMonitor(client), [client])
  return usePolling(
    async (signal) => {
      const [view, commands] = await Promise.all([
        monitor.measure(signal),
        fetchJson<SampleNode[]>('sample-nodes'),
      ])
      return judgeNodes(view, commands)
    },
    [monitor],
  )
}

/** Says who can read a patient's records although she has not shared them. */
import type { JSX } from 'preact'
import { getPolicy, type Client } from 'stele'
import { errorCode } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { text } from '../text/home-cards.ts'
import { useLoad } from '../ui/load.tsx'

/** By the network's implicit policy. */
const RULES = {
  deny: 'consent',
  'break-glass-only': 'consent',
  'basic-normal': 'forCare',
  'all-normal': 'forAll',
} as const

async function readRule(client: Client, signal: AbortSignal): Promise<keyof typeof text.rule> {
  try {
    return RULES[(await getPolicy(client, { signal })).implicit]
  } catch (error) {
    // A network that has no such policy yet permits nothing without consent.
    if (errorCode(error) === 'UPGRADE_VOTE_MISSING') return 'consent'
    throw error
  }
}

export function ConsentRule(): JSX.Element | null {
  const client = useSession().patientAccounts[0]?.client
  const { value, error } = useLoad(async (signal) => client && readRule(client, signal), [client])
  if (value === undefined && error === undefined) return null
  return (
    <p class="muted">
      {text.rule[value ?? 'unread']} {text.rule.systems}
    </p>
  )
}

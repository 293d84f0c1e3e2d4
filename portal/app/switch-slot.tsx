/** Loads the switch between people, but only for a person who helps somebody. */
import type { JSX } from 'preact'
import { errorCode } from 'stele/portal'
import { useLoad } from '../ui/load.tsx'
import { Problem } from '../ui/states.tsx'
import type { SwitchProps } from '../family/switch.tsx'
import type { Session } from './session.ts'

async function mayHelp({ wallet, suspendedRelations, patientAccounts }: Session): Promise<boolean> {
  if (wallet.relations.some(({ acting, account }) => acting && account)) return true
  if (suspendedRelations.length + wallet.wards.list().length > 0) return true
  const answers = patientAccounts.map(({ client }) =>
    client.callSigned('family_wards', {}).then(
      // The switch warns of an incomplete list.
      ({ items, incomplete }) => incomplete || items.length > 0,
      // The switch asks again, and shows the error.
      (error: unknown) => errorCode(error) !== 'UPGRADE_VOTE_MISSING',
    ),
  )
  return (await Promise.all(answers)).includes(true)
}

/** Once it is loaded it stays, so that a ward's chart never shows without her name. */
let loaded: ((props: SwitchProps) => JSX.Element) | undefined

export function SwitchSlot(props: SwitchProps): JSX.Element | null {
  const { error, reload } = useLoad(async () => {
    if (!loaded && (await mayHelp(props.own)))
      loaded = (await import('../family/switch.tsx')).Switch
  }, [props.own])
  const Switch = loaded
  if (Switch) return <Switch {...props} />
  return error === undefined ? null : <Problem error={error} onRetry={reload} />
}

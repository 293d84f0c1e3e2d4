/** Tells a clinician whose lost account was replaced how to find the patients who shared with it. */
import type { JSX } from 'preact'
import { getLinkedAccounts } from 'stele'
import { useSession } from '../app/session.ts'
import { text } from '../text/staff/clinician.ts'
import { useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'

/** If the nodes do not answer, the list of patients shows that. */
export function EarlierAccount(): JSX.Element | null {
  const { client, account } = useSession().staff!
  const { value } = useLoad((signal) => getLinkedAccounts(client, account.id, { signal }), [client])
  return value?.some(({ suspended }) => suspended) ? <Note>{text.earlierAccount}</Note> : null
}

/** On the staff's patient page: the attestation that lets a patient's own contacts take over. */
import type { JSX } from 'preact'
import { fromHex, toHex } from 'stele'
import { getFamily } from 'stele/family'
import { setAttestation } from 'stele/portal'
import { AskFirst } from '../approvals/ask-first.tsx'
import type { CardProps } from '../desk/card.ts'
import { explainWith, useStaff } from '../institution/use-staff.ts'
import { text as approvals } from '../text/staff/approvals-staff.ts'
import { text } from '../text/staff/representatives-staff.ts'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'

export function AttestationCard({ patient }: CardProps): JSX.Element | null {
  const { client, at } = useStaff()
  const change = useChange()
  const load = useLoad(async () => {
    const joined = patient.accounts.filter(({ hasJoined }) => hasJoined)
    const all = await Promise.all(
      joined.map(({ account }) => getFamily(client, { subject: fromHex(account) })),
    )
    return all.filter(({ circle, attested }) => circle !== null || attested)
  }, [patient])
  const families = load.value ?? []
  if (load.error !== undefined) return <Problem error={load.error} onRetry={load.reload} />
  if (families.length === 0) return null
  const isAttested = families.some(({ attested }) => attested)
  const send = (): Promise<unknown> =>
    Promise.all(
      families.map(({ subject }) =>
        setAttestation(client, at, { patient: toHex(subject), attested: !isAttested }),
      ),
    )
  return (
    <Card title={text.incapacity} lead={isAttested ? text.isAttested : text.incapacityLead}>
      <AskFirst
        {...(isAttested ? text.withdrawing : text.attesting)}
        busy={change.isPending}
        onYes={() =>
          change.run(() => send().catch(explainWith(approvals.refused)).finally(load.reload))
        }
      />
      <ChangeStatus change={change} />
    </Card>
  )
}

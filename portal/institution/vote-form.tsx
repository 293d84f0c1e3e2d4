/** Opens the governance key in the browser, and signs the ballot with it. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { castBallot, type Proposal } from 'stele/portal'
import { text } from '../text/staff/proposals.ts'
import { Button } from '../ui/button.tsx'
import type { Change } from '../ui/change.tsx'
import { Choice, Field, FileField, Form, Select } from '../ui/form.tsx'
import { Card } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { keyOf } from './governance-key.ts'
import { explainWith, useStaff } from './use-staff.ts'

type Reason = keyof typeof text.reasons

const VOTES = [
  { value: 'yes', label: text.voteYes },
  { value: 'no', label: text.voteNo },
] as const
const REASONS = Object.entries(text.reasons).map(([value, label]) => ({
  value: value as Reason,
  label,
}))

export function VoteForm(props: {
  readonly proposal: Proposal
  readonly change: Change
  readonly onVoted: () => void
}): JSX.Element {
  const { proposal, change, onVoted } = props
  const { client, at } = useStaff()
  const [vote, setVote] = useState<'yes' | 'no'>()
  const [against, setAgainst] = useState<Reason>('policy')
  const [file, setFile] = useState<File>()
  const [passphrase, setPassphrase] = useState('')
  const submit = (): Promise<boolean> =>
    change.run(async () => {
      if (vote === undefined || file === undefined) throw new UserError(text.incomplete)
      const governanceKey = await keyOf(file, passphrase)
      const reason = vote === 'yes' ? 'agreed' : against
      await castBallot(client, at, { proposal, vote, reason, governanceKey }).catch(
        explainWith(text.refused),
      )
      onVoted()
    })
  return (
    <Card title={text.yourVote} lead={text.keyLead}>
      <Form onSubmit={submit}>
        <Choice<'yes' | 'no'>
          label={text.vote}
          hint={text.irrevocable}
          options={VOTES}
          value={vote}
          onChange={setVote}
        />
        {vote === 'no' && (
          <Select<Reason>
            label={text.reason}
            options={REASONS}
            value={against}
            onChange={setAgainst}
          />
        )}
        <FileField
          label={text.keyFile}
          hint={text.keyFileHint}
          onChange={([one]) => setFile(one)}
        />
        <Field
          type="password"
          label={text.passphrase}
          value={passphrase}
          onInput={setPassphrase}
          required
        />
        <Button kind="primary" icon="key" submit busy={change.isPending}>
          {text.cast}
        </Button>
      </Form>
    </Card>
  )
}

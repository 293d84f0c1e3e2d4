/** A patient chooses what an application may read and write, at which hospitals and for how long. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { approveAppAsPatient, type SharingChoices } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { savingOf } from '../sharing/draft.ts'
import { lastDayAfter } from '../sharing/periods.ts'
import { HowLong, Kinds, toggled, Topics } from '../sharing/questions.tsx'
import { useSharer } from '../sharing/sharer.ts'
import { Repeats } from '../sharing/repeats.tsx'
import { text } from '../text/apps.ts'
import { Check, Group } from '../ui/form.tsx'
import { Card, Note } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { Answer, Reads, Writes, type Asking } from './parts.tsx'

const DEFAULT_DAYS = 30
/** A rule names no more. Beyond that, only the token's scopes limit the types. */
const TYPES_MAX = 64
const OFFLINE = 'offline_access'

export function PatientApproval(asking: Asking): JSX.Element {
  const { client, at, app } = asking
  const session = useSession()
  const sharer = useSharer()
  const { institution } = useNetwork()
  const hospitals = [...new Set(session.patientAccounts.map(({ member }) => member))]
  const [nowMs] = useState(client.nowMs)
  const [members, setMembers] = useState([at.member])
  const [kept, setKept] = useState(app.reads)
  const [writes, setWrites] = useState(app.writes ?? [])
  const [context, setContext] = useState(app.context)
  const [hasFailed, setFailed] = useState(false)
  const [choices, setChoices] = useState<Omit<SharingChoices, 'grantee'>>({
    types: undefined,
    topics: [],
    withUnsorted: false,
    purpose: 'PATRQT',
    until: lastDayAfter(DEFAULT_DAYS, nowMs),
  })
  const onChange = (changes: Partial<SharingChoices>): void =>
    setChoices((before) => ({ ...before, ...changes }))
  const isAtHome = members.includes(at.member)
  const asksAll = app.reads.some(({ type, only }) => type === '*' && only.length === 0)

  async function approve(): Promise<{ readonly url: string }> {
    if (members.length === 0) throw new UserError(text.noHospital)
    const chosen = asksAll ? (choices.types ?? ['*']) : kept.map(({ type }) => type)
    const named = [...new Set(['Patient', ...chosen])]
    const scopes = kept.flatMap(({ scope, type }) => {
      if (named.includes('*') || named.includes(type)) return [scope]
      return type === '*' ? named.map((each) => scope.replace('*', each)) : []
    })
    if (isAtHome) scopes.push(...writes.map(({ scope }) => scope))
    const types = named.includes('*') || named.length > TYPES_MAX ? undefined : named
    const answer = { request: app.request, scope: [...context, ...scopes].join(' ') }
    const consent = { sharer, members, choices: { ...choices, types }, ...savingOf(session) }
    return approveAppAsPatient(client, at, { ...answer, ...consent }).catch((error: unknown) => {
      setFailed(true)
      throw error
    })
  }

  return (
    <>
      <Card>
        {asksAll && <p>{text.asksAll}</p>}
        {asksAll ? (
          <Kinds choices={choices} onChange={onChange} />
        ) : (
          <Reads asked={app.reads} kept={kept} onChange={setKept} />
        )}
        <p class="muted">{text.identity}</p>
        <Writes
          asked={(isAtHome && app.writes) || []}
          kept={writes}
          onChange={setWrites}
          hint={text.writesHint(at.name)}
        />
        <Group label={text.hospitals} hint={hospitals.length > 1 ? text.several(at.name) : ''}>
          {hospitals.map((member) => (
            <Check
              key={member}
              label={institution(member).name}
              checked={members.includes(member)}
              onChange={(isOn) => setMembers(toggled(hospitals, members, member, isOn))}
            />
          ))}
        </Group>
        <Topics choices={choices} onChange={onChange} />
        <HowLong {...{ choices, onChange, nowMs }} before={undefined} askedDays={undefined} />
        {app.context.includes(OFFLINE) && (
          <Check
            label={text.offline}
            checked={context.includes(OFFLINE)}
            onChange={(isOn) => setContext(toggled(app.context, context, OFFLINE, isOn))}
          />
        )}
      </Card>
      <Note tone="warning">{text.decrypts(at.name, app.name)}</Note>
      <p class="muted">{text.canStop}</p>
      <Repeats />
      {hasFailed && <Note>{text.maybeSaved}</Note>}
      <Answer {...asking} approve={approve} />
    </>
  )
}

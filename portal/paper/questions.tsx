/** The questions that lead to a consent, a refusal or an emergency choice on paper. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import { listAllowedPurposes, SHARING_TOPICS, sharingPurposesIn } from 'stele/portal'
import type {
  PaperGrantee,
  PaperWish,
  SharingChoices,
  SharingPurpose,
  SharingTopic,
} from 'stele/portal'
import { patientName } from '../desk/details-card.tsx'
import { useStaff } from '../institution/use-staff.ts'
import type { SharingDraft } from '../sharing/draft.ts'
import { DEFAULT_DAYS, lastDayAfter } from '../sharing/periods.ts'
import { capital, HowLong, toggled, What, Why } from '../sharing/questions.tsx'
import { Who } from '../sharing/who.tsx'
import { text } from '../text/staff/paper-staff.ts'
import { text as form } from '../text/paper.ts'
import { text as steps } from '../text/sharing-steps.ts'
import { text as sharing } from '../text/sharing.ts'
import { Button } from '../ui/button.tsx'
import { Check, Choice, Form, Group } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Note, Page } from '../ui/page.tsx'
import { Sign, type StepProps } from './sign.tsx'

type LaterStep = StepProps & { readonly back: () => void }

const encodeGrantee = ({ grantee }: SharingDraft): PaperGrantee =>
  'account' in grantee ? { account: toHex(grantee.account) } : grantee

const optionsFrom = <T extends string>(labels: Record<T, string>): { value: T; label: string }[] =>
  (Object.keys(labels) as T[]).map((value) => ({ value, label: labels[value] }))

function Step(
  props: LaterStep & { readonly title: string; readonly children: ComponentChildren },
): JSX.Element {
  const { title, patient, back, children } = props
  return (
    <Page
      title={title}
      tabTitle={text.title}
      lead={text.askPatient(patientName(patient))}
      back={back}
    >
      {children}
    </Page>
  )
}

/** Shows the questions, and then the form for `wish`. While `missing` is set, it does not go on. */
function Questions(
  props: LaterStep & {
    readonly title: string
    readonly wish: PaperWish
    readonly missing?: string | undefined
    readonly children: ComponentChildren
  },
): JSX.Element {
  const { wish, missing, children } = props
  const [chosen, choose] = useState<PaperWish>()
  const [hasTried, setTried] = useState(false)
  if (chosen !== undefined) return <Sign {...props} wish={chosen} back={() => choose(undefined)} />
  return (
    <Step {...props}>
      <Form onSubmit={() => (missing === undefined ? choose(wish) : setTried(true))}>
        {children}
        <p class="field-error" role="alert">
          {hasTried && missing}
        </p>
        <Button kind="primary" submit>
          {steps.next}
        </Button>
      </Form>
    </Step>
  )
}

export function ConsentSteps(props: StepProps): JSX.Element {
  const [whom, setWhom] = useState<SharingDraft>()
  if (whom !== undefined)
    return <AllowedConsent {...props} whom={whom} back={() => setWhom(undefined)} />
  return (
    <Step {...props} title={steps.who} back={props.close}>
      <Who onChoose={setWhom} />
    </Step>
  )
}

/** Offers only the purposes that the network's policy allows the grantee. */
function AllowedConsent(props: LaterStep & { readonly whom: SharingDraft }): JSX.Element {
  const { whom } = props
  const { client } = useStaff()
  const allowed = useLoad((signal) => listAllowedPurposes(client, whom.grantee, { signal }), [whom])
  const purposes = sharingPurposesIn(allowed.value ?? [])
  if (purposes.length > 0) return <ConsentQuestions {...props} purposes={purposes} />
  return (
    <Step {...props} title={text.share}>
      <Loaded load={allowed}>
        {() => <Note tone="warning">{steps.notAllowed(whom.name)}</Note>}
      </Loaded>
    </Step>
  )
}

function ConsentQuestions(
  props: LaterStep & { readonly whom: SharingDraft; readonly purposes: readonly SharingPurpose[] },
): JSX.Element {
  const { whom, purposes } = props
  const { client } = useStaff()
  const [nowMs] = useState(() => client.nowMs())
  const [choices, setChoices] = useState<Omit<SharingChoices, 'grantee'>>({
    types: undefined,
    topics: [],
    withUnsorted: false,
    purpose: purposes[0]!,
    until: lastDayAfter(DEFAULT_DAYS, nowMs),
  })
  const shared = {
    choices,
    onChange: (changes: Partial<SharingChoices>) => setChoices((old) => ({ ...old, ...changes })),
  }
  const { types, ...others } = choices
  const wish = {
    to: 'share',
    grantee: encodeGrantee(whom),
    ...others,
    ...(types && { types }),
  } as const
  return (
    <Questions
      {...props}
      title={steps.what}
      wish={wish}
      missing={types?.length === 0 ? steps.noKind : undefined}
    >
      <p class="row-title">
        {whom.name} · {whom.detail}
      </p>
      <What {...shared} />
      <Why {...shared} purposes={purposes} />
      <HowLong {...shared} nowMs={nowMs} before={undefined} askedDays={undefined} />
    </Questions>
  )
}

const NO_RESEARCH = { to: 'refuseResearch' } as const

export function RefusalSteps(props: StepProps): JSX.Element {
  const [kind, setKind] = useState<keyof typeof text.refusals>('someone')
  const [isChosen, setChosen] = useState(false)
  const [whom, setWhom] = useState<SharingDraft>()
  if (!isChosen) {
    return (
      <Step {...props} title={text.refuse} back={props.close}>
        <Form onSubmit={() => setChosen(true)}>
          <Choice
            label={text.refuseWhat}
            options={optionsFrom(text.refusals)}
            value={kind}
            onChange={setKind}
          />
          <Button kind="primary" submit>
            {steps.next}
          </Button>
        </Form>
      </Step>
    )
  }
  const later = { ...props, back: () => setChosen(false) }
  if (kind === 'research') return <Sign {...later} wish={NO_RESEARCH} />
  if (kind === 'topics') return <RefusedRecords {...later} />
  if (whom !== undefined)
    return <RefusedRecords {...props} whom={whom} back={() => setWhom(undefined)} />
  return (
    <Step {...later} title={text.refuseWhom}>
      <Who onChoose={setWhom} />
    </Step>
  )
}

/** Without `whom`, the refusal is for everyone, and so only of topics. */
function RefusedRecords(props: LaterStep & { readonly whom?: SharingDraft }): JSX.Element {
  const { whom } = props
  const [isAll, setAll] = useState(whom !== undefined)
  const [topics, setTopics] = useState<SharingTopic[]>([])
  const wish = {
    to: 'refuse',
    topics: isAll ? [] : topics,
    ...(whom && { grantee: encodeGrantee(whom) }),
  } as const
  const extents = [
    { value: true, label: text.allRecords },
    { value: false, label: text.someTopics },
  ]
  return (
    <Questions
      {...props}
      title={text.refuse}
      wish={wish}
      missing={isAll || topics.length > 0 ? undefined : text.noTopic}
    >
      {whom && (
        <Choice
          label={text.refusedRecords(whom.name)}
          options={extents}
          value={isAll}
          onChange={setAll}
        />
      )}
      {!isAll && (
        <Group label={text.topics}>
          {SHARING_TOPICS.map((topic) => (
            <Check
              key={topic}
              label={capital(sharing.topics[topic])}
              checked={topics.includes(topic)}
              onChange={(isOn) => setTopics(toggled(SHARING_TOPICS, topics, topic, isOn))}
            />
          ))}
        </Group>
      )}
    </Questions>
  )
}

export function EmergencySteps(props: StepProps): JSX.Element {
  const [to, choose] = useState<keyof typeof text.emergencies>('openCurrent')
  const options = optionsFrom(text.emergencies).map((each) => ({
    ...each,
    hint: form.emergency[each.value],
  }))
  return (
    <Questions {...props} title={text.emergency} wish={{ to }} back={props.close}>
      <Choice label={text.emergencyWhat} options={options} value={to} onChange={choose} />
    </Questions>
  )
}

/** Shows and changes the limits on research with the patient's genome, for each hospital. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getGenomeUse, setGenomeLimits, type GenomeUse } from 'stele/portal'
import { useNetwork, useSession, type OwnAccount } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/add-ons/genome.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Check, Choice, Form, Group } from '../../../portal/ui/form.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty, Problem } from '../../../portal/ui/states.tsx'

const PERMISSIONS = ['NRES', 'GRU', 'HMB', 'DS', 'POA']
/** Offered to everyone. A patient's form may have more. */
const USUAL_RULES = ['NCU', 'IRB']

const nameOf = (term: string): string => term.split('=', 1)[0]!

export default function Genome(): JSX.Element {
  const { institution } = useNetwork()
  const { patientAccounts } = useSession()
  const accounts = patientAccounts.filter(({ member }) => institution(member).portal !== undefined)
  // One hospital that is down must not keep the patient from the others.
  const load = useLoad(
    (signal) =>
      Promise.allSettled(
        accounts.map(({ client, member }) => getGenomeUse(client, institution(member), signal)),
      ),
    [patientAccounts],
  )
  const cardsOf = (results: PromiseSettledResult<GenomeUse>[]): JSX.Element[] =>
    results.flatMap((result, at) => {
      const account = accounts[at]!
      if (result.status === 'fulfilled' && result.value.genomes === 0) return []
      return (
        <Card key={account.relation} title={institution(account.member).name}>
          {result.status === 'fulfilled' ? (
            <Limits account={account} use={result.value} />
          ) : (
            <Problem error={result.reason} onRetry={load.reload} />
          )}
        </Card>
      )
    })
  return (
    <Page title={text.title} lead={text.lead}>
      <Loaded load={load}>
        {(results) => {
          const cards = cardsOf(results)
          if (cards.length > 0) return cards
          return (
            <Empty icon="genome" title={text.none}>
              {text.noneHint}
            </Empty>
          )
        }}
      </Loaded>
    </Page>
  )
}

function Limits(props: { readonly account: OwnAccount; readonly use: GenomeUse }): JSX.Element {
  const { account, use } = props
  const { institution } = useNetwork()
  const permissions = use.limits.filter((term) => PERMISSIONS.includes(nameOf(term)))
  const given = use.limits.filter((term) => !permissions.includes(term))
  const [permission, setPermission] = useState(permissions.join(' '))
  const [rules, setRules] = useState(given.map(nameOf))
  const [isOwnChoice, setOwnChoice] = useState(use.isOwnChoice)
  const change = useChange()
  const termsOf = (name: string): string[] =>
    USUAL_RULES.includes(name) ? [name] : given.filter((term) => nameOf(term) === name)
  // CC allows clinical use. It is no rule on research, and stays as it is.
  const offered = [...new Set([...USUAL_RULES, ...given.map(nameOf)])].filter(
    (name) => name !== 'CC',
  )
  const edit = (apply: () => void): void => {
    // Drawn again, so that a box does not show a choice that is not being saved.
    if (change.isPending) return setRules([...rules])
    change.reset()
    apply()
  }
  const save = (): Promise<boolean> =>
    change.run(async () => {
      const limits =
        permission === '' ? [] : [...permission.split(' '), ...new Set(rules.flatMap(termsOf))]
      await setGenomeLimits(account.client, institution(account.member), limits)
      setOwnChoice(true)
    })
  return (
    <Form onSubmit={save}>
      <p>{text.questions(use.questions)}</p>
      {!isOwnChoice && use.limits.length > 0 && <Note>{text.fromForm}</Note>}
      {use.refusesResearch && <Note tone="warning">{text.refused}</Note>}
      <Choice
        label={text.what}
        options={optionsFor(permissions)}
        value={permission}
        onChange={(value) => edit(() => setPermission(value))}
      />
      {permission !== '' && (
        <Group label={text.rules}>
          {offered.map((name) => (
            <Check
              key={name}
              label={text.rule(
                name,
                termsOf(name).map((term) => term.slice(name.length + 1)),
              )}
              checked={rules.includes(name)}
              onChange={(on) =>
                edit(() => setRules(on ? [...rules, name] : rules.filter((each) => each !== name)))
              }
            />
          ))}
        </Group>
      )}
      <Button kind="primary" submit busy={change.isPending}>
        {text.save}
      </Button>
      <ChangeStatus change={change}>{text.saved}</ChangeStatus>
    </Form>
  )
}

/** The usual three, and the present permissions if they are none of those. */
function optionsFor(permissions: readonly string[]) {
  const present = permissions.join(' ')
  const isAny = permissions.includes('NRES') || permissions.includes('GRU')
  const isUsual = isAny || present === '' || present === 'HMB'
  const isIllness = permissions.every((term) => nameOf(term) === 'DS')
  const label = present === 'POA' ? text.ancestry : isIllness ? text.illness : text.several
  return [
    { value: '', label: text.nothing, hint: text.nothingHint },
    ...(isUsual ? [] : [{ value: present, label }]),
    { value: 'HMB', label: text.health },
    { value: isAny ? present : 'GRU', label: text.any, hint: text.anyHint },
  ]
}

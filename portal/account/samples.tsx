/** Offers the made-up people of a development network to sign in as. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { importWallet } from 'stele'
import type { SamplePerson } from 'stele/portal'
import { fetchJson } from '../app/network.ts'
import { usePortal } from '../app/session.ts'
import { text } from '../text/account.ts'
import { roleName } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { joinWords } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'

/** Keeps a sample person signed in over a reload. */
export const REMEMBERED = 'sample'
/** Holds the step of the tour, for as long as the tour runs. */
export const TOUR_KEY = 'tour'

export function Samples(): JSX.Element {
  const { network, signIn } = usePortal()
  const people = useLoad(() => fetchJson<SamplePerson[]>('samples'), [])
  const signingIn = useChange('read')
  const choose = ({ name, fullName }: SamplePerson): Promise<boolean> =>
    signingIn.run(async () => {
      const wallet = importWallet(await fetchJson(`samples/${name}`))
      await signIn({ wallet, name: fullName, sample: name, save: () => Promise.resolve() })
      sessionStorage.setItem(REMEMBERED, name)
    })
  useEffect(() => {
    const person = people.value?.find(({ name }) => name === sessionStorage.getItem(REMEMBERED))
    if (person !== undefined) void choose(person)
  }, [people.value])

  function startTour(): void {
    sessionStorage.setItem(TOUR_KEY, 'start')
    location.reload()
  }

  const placesOf = ({ members }: SamplePerson): string =>
    joinWords(members.map((member) => network.institution(member).name))
  return (
    <Card title={text.samples} lead={text.samplesLead}>
      <p>{text.firstSteps}</p>
      {!sessionStorage.getItem(TOUR_KEY) && (
        <Button kind="primary" onClick={startTour}>
          {text.tour}
        </Button>
      )}
      <Button to="/network">{text.seeNetwork}</Button>
      <Loaded load={people}>
        {(list) => (
          <List>
            {list.map((person) => (
              <Row
                key={person.name}
                avatar={person.fullName}
                title={person.fullName}
                detail={text.roleAt(roleName(person.role), placesOf(person))}
                onClick={() => void choose(person)}
              />
            ))}
            <Row icon="inbox" title={text.outbox} to="/outbox" />
          </List>
        )}
      </Loaded>
      <ChangeStatus change={signingIn} pending={text.signingIn} />
    </Card>
  )
}

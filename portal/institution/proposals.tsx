/** Lists the proposals, and shows one with its votes. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { listProposals, type Proposal, type Proposals as Listed } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/staff/proposals.ts'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { Changes, titleOf } from './proposal-changes.tsx'
import { useStaff } from './use-staff.ts'
import { VoteForm } from './vote-form.tsx'
import { PlannedChange } from '../ui/planned-change.tsx'
import { PolicyUpgrade } from './policy-upgrade.tsx'
import './institution.css'

const voteOf = ({ yes, no }: Proposal, member: number): keyof typeof text.voted =>
  yes.includes(member) ? 'yes' : no.includes(member) ? 'no' : 'none'

const needsVote = (proposal: Proposal, member: number): boolean =>
  proposal.state === 'open' && voteOf(proposal, member) === 'none'

const leavesTooFew = (proposal: Proposal, { voters }: Listed): boolean =>
  proposal.state === 'open' &&
  proposal.kind === 'membership' &&
  proposal.change.kind === 'remove' &&
  voters.length <= 4

function State({ proposal }: { readonly proposal: Proposal }): JSX.Element {
  if (needsVote(proposal, useStaff().member)) return <Badge tone="warning">{text.needsVote}</Badge>
  const words = text.states[proposal.state] ?? text.overtaken
  if (proposal.state === 'passed') return <Badge tone="good">{words}</Badge>
  return proposal.state === 'open' ? <Badge tone="info">{words}</Badge> : <Badge>{words}</Badge>
}

export default function Proposals(): JSX.Element {
  const { client } = useStaff()
  const network = useNetwork()
  const list = useLoad((signal) => listProposals(client, { signal }), [client])
  const [chosen, setChosen] = useState<string>()
  const proposal = list.value?.proposals.find(({ id }) => id === chosen)
  function open(id: string): void {
    setChosen(id)
    list.reload()
  }
  if (proposal !== undefined)
    return (
      <One
        proposal={proposal}
        listed={list.value!}
        onVoted={list.reload}
        onBack={() => setChosen(undefined)}
      />
    )
  return (
    <Page title={text.title} lead={text.lead}>
      <PlannedChange />
      <PolicyUpgrade onOpen={open} />
      <Loaded load={list}>
        {({ proposals }) => (
          <Card>
            {proposals.length === 0 && (
              <Empty icon="vote" title={text.empty}>
                <p class="muted">{text.emptyHint}</p>
              </Empty>
            )}
            <List>
              {proposals.map((each) => (
                <Row
                  key={each.id}
                  title={titleOf(each, network)}
                  detail={text.from(network.institution(each.member).name)}
                  aside={<State proposal={each} />}
                  onClick={() => setChosen(each.id)}
                />
              ))}
            </List>
          </Card>
        )}
      </Loaded>
    </Page>
  )
}

function One(props: {
  readonly proposal: Proposal
  readonly listed: Listed
  readonly onVoted: () => void
  readonly onBack: () => void
}): JSX.Element {
  const { proposal, listed, onVoted, onBack } = props
  const { member } = useStaff()
  const network = useNetwork()
  const change = useChange()
  const tally = [
    text.tally(proposal.yes.length, listed.needed),
    text.closes(formatMoment(proposal.untilMs)),
  ]
  return (
    <Page
      title={titleOf(proposal, network)}
      tabTitle={text.tab}
      lead={text.from(network.institution(proposal.member).name)}
      actions={<State proposal={proposal} />}
      back={onBack}
    >
      <Changes proposal={proposal} />
      {leavesTooFew(proposal, listed) && <Note tone="danger">{text.tooFew}</Note>}
      <PlannedChange proposal={proposal.id} />
      <Card title={text.votes} lead={proposal.state === 'open' && tally.join(' ')}>
        <List>
          {listed.voters.map((voter) => {
            const vote = voteOf(proposal, voter)
            const words = text.voted[vote]
            const badge = <Badge tone={vote === 'yes' ? 'good' : 'danger'}>{words}</Badge>
            return (
              <Row
                key={voter}
                title={network.institution(voter).name}
                aside={vote === 'none' ? <Badge>{words}</Badge> : badge}
              />
            )
          })}
        </List>
      </Card>
      {needsVote(proposal, member) && change.state !== 'final' && (
        <VoteForm proposal={proposal} change={change} onVoted={onVoted} />
      )}
      <ChangeStatus change={change} pending={text.casting}>
        {text.done}
      </ChangeStatus>
    </Page>
  )
}

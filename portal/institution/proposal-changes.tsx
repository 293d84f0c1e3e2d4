/** Says in words what a proposal would change. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import {
  reviewProposal,
  type Proposal,
  type ProposedChange,
  type ProposedPolicy,
} from 'stele/portal'
import type { Network } from '../app/network.ts'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/staff/proposals.ts'
import { Table } from '../ui/list.tsx'
import { Card, Facts, Note } from '../ui/page.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { explainWith, useStaff } from './use-staff.ts'

export function titleOf(proposal: Proposal, network: Network): string {
  if (proposal.kind === 'policy') return text.policy
  const { kind, value } = proposal.change
  switch (kind) {
    case 'add':
      return text.add(value.name)
    case 'parameters':
      return text.parameters
    case 'activate':
      // Such a proposal names no block.
      if (value.height === 0n) return text.protocolAfterVote(value.version)
      return proposal.isProtocol
        ? text.protocol(value.version, String(value.height))
        : text.activate(value.contract, value.version, String(value.height))
    case 'deactivate':
      return text.deactivate(value.contract, value.version)
    default:
      return text[kind](network.institution(proposal.about ?? 0).name)
  }
}

export function Changes({ proposal }: { readonly proposal: Proposal }): JSX.Element {
  return (
    <Card title={text.whatChanges}>
      {proposal.kind === 'policy' ? <OfPolicy {...proposal} /> : <OfMembership {...proposal} />}
    </Card>
  )
}

function Rules(props: {
  readonly title: string
  readonly rules: readonly string[]
}): JSX.Element | null {
  if (props.rules.length === 0) return null
  return (
    <>
      <h3>{props.title}</h3>
      <pre class="policy-text">{props.rules.join('\n\n')}</pre>
    </>
  )
}

function Folded(props: { readonly title: string; readonly content: string }): JSX.Element {
  return (
    <details>
      <summary>{props.title}</summary>
      <pre class="policy-text">{props.content}</pre>
    </details>
  )
}

function OfPolicy({ added, removed, source }: ProposedPolicy): JSX.Element {
  return (
    <>
      {added.length + removed.length === 0 && <p>{text.sameRules}</p>}
      <Rules title={text.rulesAdded} rules={added} />
      <Rules title={text.rulesRemoved} rules={removed} />
      <Folded title={text.fullText} content={source} />
    </>
  )
}

function Terms({ change, terms }: ProposedChange): JSX.Element {
  const network = useNetwork()
  const when = [text.takesEffect, terms?.isPlanned ? text.planned : text.immediate] as const
  if (change.kind !== 'remove') return <Facts items={[when]} />
  const heir = terms?.successor
    ? text.succeeds(network.institution(terms.successor).name)
    : text.noSuccessor
  return <Facts items={[when, [text.successor, heir]]} />
}

const sentence = (words: string): string => `${words.charAt(0).toUpperCase()}${words.slice(1)}.`

function ShareWarnings({ id }: ProposedChange): JSX.Element {
  const { client, at } = useStaff()
  const review = useLoad(
    () => reviewProposal(client, at, id).catch(explainWith(text.notReviewed)),
    [client, id],
  )
  return (
    <Loaded load={review}>
      {({ losses, warnings }) => (
        <>
          {[...losses, ...warnings].map((words) => (
            <Note key={words} tone={losses.includes(words) ? 'danger' : 'warning'}>
              {sentence(words)}
            </Note>
          ))}
        </>
      )}
    </Loaded>
  )
}

const inGroups = (hex: string): string => hex.match(/.{4}/g)!.slice(0, 6).join('-')

function OfMembership(proposal: ProposedChange): JSX.Element {
  const { chain } = useNetwork().settings
  const { differences, member, about, state } = proposal
  const { kind, value } = proposal.change
  const node =
    kind === 'rotateNode' ? value : kind === 'add' || kind === 'replace' ? value.node : null
  const isRotation = kind === 'rotateNode' || kind === 'rotateMember'
  const cautions = [
    kind === 'add' && text.checkNewcomer,
    isRotation && about !== member && text.byAnother,
  ].filter((each) => each !== false)
  return (
    <>
      {node && <Facts items={[[text.addresses, node.addresses.join(' ')]]} />}
      {(kind === 'remove' || kind === 'replace') && <Terms {...proposal} />}
      {kind === 'add' && (
        <Facts
          items={[
            [text.newcomer, inGroups(proposal.fingerprint)],
            [text.network, inGroups(chain)],
          ]}
        />
      )}
      {differences.length > 0 && (
        <Table label={text.whatChanges} columns={text.settingColumns} rows={differences} />
      )}
      {state === 'open' &&
        cautions.map((caution) => (
          <Note key={caution} tone="warning">
            {caution}
          </Note>
        ))}
      {state === 'open' && ['remove', 'replace', 'rotateNode'].includes(kind) && (
        <ShareWarnings {...proposal} />
      )}
      {kind === 'rotateMember' && (
        <Folded
          title={text.newKeys}
          content={[value.governanceKey, value.operatorKey].map(toHex).join('\n')}
        />
      )}
      <Folded title={text.fingerprint} content={proposal.fingerprint} />
    </>
  )
}

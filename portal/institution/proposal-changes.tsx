/** Says in words what a proposal would change. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import type { Proposal, ProposedChange, ProposedPolicy } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/proposals.ts'
import { Table } from '../ui/list.tsx'
import { Card, Facts, Note } from '../ui/page.tsx'

export function titleOf(proposal: Proposal, network: Network): string {
  if (proposal.kind === 'policy') return text.policy
  const { kind, value } = proposal.change
  switch (kind) {
    case 'add':
      return text.add(value.name)
    case 'parameters':
      return text.parameters
    case 'activate':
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
    ['remove', 'replace', 'rotateNode'].includes(kind) && text.shares,
  ].filter((each) => each !== false)
  return (
    <>
      {node && <Facts items={[[text.addresses, node.addresses.join(' ')]]} />}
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

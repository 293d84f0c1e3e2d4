/** Says what a verified proof bundle or receipt shows. */
import type { ComponentChildren, JSX } from 'preact'
import { toHex } from 'stele'
import type { LedgerProof, Purpose, VerifiedBlock, VerifiedTransaction } from 'stele/portal'
import { PURPOSE_WORDS } from '../text/audit-words.ts'
import { text } from '../text/ledger.ts'
import { Card, Facts, Note } from '../ui/page.tsx'
import { BlockHeader, BlockSigners, describeResult } from './block-facts.tsx'

/** The fields of the event `access.decision` that the page shows. */
interface Decision {
  readonly decision: 'permit' | 'deny'
  readonly purpose: Purpose
  readonly requester: Uint8Array
  readonly subject: Uint8Array
  readonly action: keyof typeof text.actions
  /** All zeros in a request for a chart. */
  readonly record: Uint8Array
}

/** The same of the event `access.opened`. */
interface Opened {
  readonly packs: readonly { readonly slots: readonly unknown[] }[]
}

export function LedgerProofFacts({ transaction, state }: LedgerProof): JSX.Element {
  return (
    <>
      {transaction && <TransactionCard {...transaction} />}
      {state && <StateCard state={state} />}
      <Note>{text.limits}</Note>
    </>
  )
}

function TransactionCard({ id, code, events, block }: VerifiedTransaction): JSX.Element {
  const isFailed = code !== 'OK'
  const eventNames = new Set(events.map(({ contract, name }) => `${contract}.${name}`))
  const decisions = events
    .filter(({ contract, name }) => contract === 'access' && name === 'decision')
    .map(({ data }) => data as Decision)
  const permits = events
    .filter(({ contract, name }) => contract === 'access' && name === 'opened')
    .map(({ data }) => data as Opened)
  const opened = permits.flatMap(({ packs }) => packs.flatMap(({ slots }) => slots))
  return (
    <Card
      title={isFailed ? text.recordedFailure : text.recorded}
      tone={isFailed ? 'warning' : 'good'}
    >
      {decisions.length === 0 && <p>{describeResult(code)}</p>}
      {decisions.map((decision, at) => (
        <DecisionFacts key={at} {...decision} />
      ))}
      {permits.length > 0 && <Facts items={[[text.opened, String(opened.length)]]} />}
      <BlockWithDetails block={block}>
        <Facts items={[[text.id, <code>{id}</code>]]} />
        {events.length > 0 && <Facts items={[[text.events, [...eventNames].join(', ')]]} />}
        {decisions.map(({ requester, subject }, at) => (
          <Facts
            key={at}
            items={[
              [text.requester, <code>{toHex(requester)}</code>],
              [text.patient, <code>{toHex(subject)}</code>],
            ]}
          />
        ))}
      </BlockWithDetails>
    </Card>
  )
}

function DecisionFacts({ decision, purpose, action, record }: Decision): JSX.Element {
  const namesRecord = record.some((byte) => byte !== 0)
  return (
    <>
      <p>{text.decisions[decision](PURPOSE_WORDS[purpose])}</p>
      <Facts items={[[text.action, text.actions[action]]]} />
      {namesRecord && <Facts items={[[text.record, <code>{toHex(record)}</code>]]} />}
    </>
  )
}

function StateCard(props: { readonly state: NonNullable<LedgerProof['state']> }): JSX.Element {
  const { key, value, block } = props.state
  const isPresent = value !== null
  return (
    <Card
      title={isPresent ? text.present : text.absent}
      lead={isPresent && text.stateLimits}
      tone={isPresent ? 'good' : 'warning'}
    >
      <Facts items={[[text.key, <code>{key}</code>]]} />
      <BlockWithDetails block={block}>
        {isPresent && <Facts items={[[text.value, <code>{value}</code>]]} />}
      </BlockWithDetails>
    </Card>
  )
}

function BlockWithDetails(props: {
  readonly block: VerifiedBlock
  readonly children: ComponentChildren
}): JSX.Element {
  return (
    <>
      <BlockSigners block={props.block} />
      <details>
        <summary>{text.details}</summary>
        <div class="stack tight">
          {props.children}
          <BlockHeader block={props.block} />
        </div>
      </details>
    </>
  )
}

/** Says what kinds of things happened in a block, as far as the viewer may know, and counts the rest. */
import type { JSX } from 'preact'
import type { VerifiedBlock, VerifiedTransaction } from 'stele/portal'
import { usePortal } from '../app/session.ts'
import { text } from '../text/block.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { findOwnTransactions, type KnownTransaction } from './own-transactions.ts'
import { transactionKind } from './transaction-kind.ts'

interface Props {
  readonly block: VerifiedBlock
  /** The transaction by which the viewer found the block. */
  readonly transaction: VerifiedTransaction | undefined
}

export function BlockContents({ block, transaction }: Props): JSX.Element {
  const { session } = usePortal()
  const known = useLoad(
    async (signal): Promise<KnownTransaction[]> => {
      const sought: KnownTransaction[] = transaction
        ? [[transaction.id, transactionKind(transaction)]]
        : []
      const isComplete = sought.length === block.transactionCount
      if (isComplete || session === undefined || session.ward?.isRestricted) return sought
      return [...(await findOwnTransactions(session.patientAccounts, block, signal)), ...sought]
    },
    [block, transaction, session],
  )
  return (
    <Card title={text.contents} lead={text.noRecords}>
      <Loaded load={known}>
        {(list) => <Kinds known={list} count={block.transactionCount} />}
      </Loaded>
    </Card>
  )
}

function Kinds(props: {
  readonly known: readonly KnownTransaction[]
  readonly count: number
}): JSX.Element {
  if (props.count === 0) return <p>{text.noContents}</p>
  const kinds = [...new Map(props.known).values()]
  const hidden = props.count - kinds.length
  return (
    <List>
      {[...new Set(kinds)].map((kind) => (
        <Row
          key={kind}
          icon="eye"
          title={text.kinds[kind](kinds.filter((each) => each === kind).length)}
        />
      ))}
      {hidden > 0 && (
        <Row icon="lock" title={text.hidden(hidden, kinds.length > 0)} detail={text.whyHidden} />
      )}
    </List>
  )
}

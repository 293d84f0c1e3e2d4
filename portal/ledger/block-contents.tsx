/** Says what kinds of things happened in a block, as far as the viewer may know, and counts the rest. */
import type { JSX } from 'preact'
import { getBlockOutline } from 'stele/portal'
import type { TransactionOutline, VerifiedBlock, VerifiedTransaction } from 'stele/portal'
import { fetchJson } from '../app/network.ts'
import { usePortal, useSettings } from '../app/session.ts'
import { text } from '../text/block.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { findOwnTransactions } from './own-transactions.ts'
import { transactionKind, type TransactionKind } from './transaction-kind.ts'

interface Props {
  readonly block: VerifiedBlock
  /** The transaction by which the viewer found the block. */
  readonly transaction: VerifiedTransaction | undefined
}

export function BlockContents({ block, transaction }: Props): JSX.Element {
  const { network, session } = usePortal()
  const { hasSamples } = useSettings()

  /** Undefined if this viewer may not list a whole block. */
  function outline(signal: AbortSignal): Promise<TransactionOutline[]> | undefined {
    if (session?.staff?.role === 'administrator') {
      const { client, member } = session.staff
      return getBlockOutline(client, network.institution(member), block.height, { signal })
    }
    return hasSamples ? fetchJson(`sample-blocks/${block.height}`) : undefined
  }

  /** Prefers the receipts that this device can verify to the gateway's outline. */
  async function findKinds(signal: AbortSignal): Promise<TransactionKind[]> {
    const known = new Map(transaction ? [[transaction.id, transactionKind(transaction)]] : [])
    if (known.size < block.transactionCount && session && !session.ward?.isRestricted) {
      const own = await findOwnTransactions(session.patientAccounts, block, signal)
      for (const [id, kind] of own) if (!known.has(id)) known.set(id, kind)
    }
    const all = known.size < block.transactionCount ? await outline(signal) : undefined
    return all?.map(transactionKind) ?? [...known.values()]
  }

  const kinds = useLoad(findKinds, [block, transaction, session])
  return (
    <Card title={text.contents} lead={text.noRecords}>
      <Loaded load={kinds}>
        {(list) => <Kinds kinds={list} count={block.transactionCount} />}
      </Loaded>
    </Card>
  )
}

function Kinds(props: {
  readonly kinds: readonly TransactionKind[]
  readonly count: number
}): JSX.Element {
  const { kinds, count } = props
  if (count === 0) return <p>{text.noContents}</p>
  const hidden = count - kinds.length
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

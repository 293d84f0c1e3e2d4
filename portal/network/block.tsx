/** One block that this device has verified, or the reason why it could not. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { toHex } from 'stele'
import { lookUpBlock, type BlockLookup, type BlockQuery } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { BlockContents } from '../ledger/block-contents.tsx'
import { BlockHeader, BlockSigners, describeResult } from '../ledger/block-facts.tsx'
import { shownBlock } from '../ledger/shown.ts'
import { text as ledgerText } from '../text/ledger.ts'
import { text } from '../text/block.ts'
import { Button } from '../ui/button.tsx'
import { formatNumber } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Facts, Note, Page } from '../ui/page.tsx'
import { BlockSearch, type OpensBlock } from './block-search.tsx'

interface Props extends OpensBlock {
  readonly query: BlockQuery
  /** The block of the transaction in `query`, if the caller knows it. It gives the page its title. */
  readonly knownHeight?: number | undefined
  readonly onBack: () => void
}

export function BlockPage({ query, knownHeight, onOpen, onBack }: Props): JSX.Element {
  const { client } = useNetwork()
  const lookup = useLoad((signal) => lookUpBlock(client, query, { signal }), [query])
  function show(found: BlockLookup): JSX.Element {
    if (found.kind === 'verified') return <Verified found={found} onOpen={onOpen} />
    if (found.kind === 'genesis') return <Genesis />
    return (
      <div role="alert">
        <Note tone={found.kind === 'invalid' ? 'danger' : 'warning'}>
          <p>{text.reasons[found.kind]}</p>
          <Button onClick={() => onOpen({ ...query })}>{text.again}</Button>
        </Note>
      </div>
    )
  }
  const height = 'height' in query ? query.height : knownHeight
  const title = height === undefined ? text.transaction : text.title(formatNumber(height))
  return (
    <Page title={title} back={onBack}>
      <Loaded load={lookup} label={text.verifying}>
        {show}
      </Loaded>
      <Card>
        <BlockSearch onOpen={onOpen} />
      </Card>
    </Page>
  )
}

function Genesis(): JSX.Element {
  const { chain } = useNetwork().client
  return (
    <Card>
      <p>{text.genesis}</p>
      <Facts items={[[ledgerText.hash, <code>{toHex(chain.id)}</code>]]} />
    </Card>
  )
}

/** Shows the block, and the outcome of a transaction. It omits the events' data, which names accounts. */
function Verified(
  props: OpensBlock & { readonly found: Extract<BlockLookup, { kind: 'verified' }> },
): JSX.Element {
  const { block, transaction, hadInvalidAnswer } = props.found
  useEffect(() => {
    shownBlock.set(block.height)
    return () => shownBlock.set(undefined)
  }, [block])
  return (
    <>
      <Note tone="good">{text.verified}</Note>
      {hadInvalidAnswer && <Note tone="warning">{text.hadInvalidAnswer}</Note>}
      <BlockContents block={block} transaction={transaction} />
      {transaction && (
        <Card>
          <Facts
            items={[
              [ledgerText.id, <code>{transaction.id}</code>],
              [ledgerText.result, describeResult(transaction.code)],
              [text.position, text.positionIn(transaction.position + 1, block.transactionCount)],
            ]}
          />
        </Card>
      )}
      <Card>
        <BlockHeader block={block} />
        <BlockSigners block={block} />
        <p class="muted">{text.noIds}</p>
        <Button onClick={() => props.onOpen({ height: block.height - 1 })}>
          {text.openParent}
        </Button>
      </Card>
    </>
  )
}

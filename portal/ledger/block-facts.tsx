/** Shows a verified block, on the Network page and under a proof. */
import type { JSX } from 'preact'
import type { VerifiedBlock } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { LOCALE } from '../text/common.ts'
import { text } from '../text/ledger.ts'
import { formatNumber, joinWords } from '../ui/format.ts'
import { Facts, Note } from '../ui/page.tsx'

const EXACT_TIME = new Intl.DateTimeFormat(LOCALE, { dateStyle: 'medium', timeStyle: 'long' })

interface Props {
  readonly block: VerifiedBlock
}

export const describeResult = (code: string): string =>
  code === 'OK' ? text.succeeded : text.failed(code)

export function BlockSigners({ block }: Props): JSX.Element {
  const { institution } = useNetwork()
  const { signers, voterCount, quorum, height, certifiedHeight } = block
  const signedBy = (
    <>
      <p>{joinWords(signers.map(({ member }) => institution(member).name))}</p>
      <p class="muted">{text.quorum(signers.length, voterCount, quorum)}</p>
      {certifiedHeight !== height && (
        <p class="muted">{text.signedLater(formatNumber(certifiedHeight))}</p>
      )}
    </>
  )
  return (
    <>
      <Facts
        items={[
          [text.time, EXACT_TIME.format(block.timeMs)],
          [text.signers, signedBy],
        ]}
      />
      {block.haveVotersChanged && <Note>{text.votersChanged}</Note>}
    </>
  )
}

export function BlockHeader({ block }: Props): JSX.Element {
  return (
    <Facts
      items={[
        [text.block, formatNumber(block.height)],
        [text.hash, <code>{block.hash}</code>],
        [text.parent, <code>{block.parent}</code>],
        [text.transactions, formatNumber(block.transactionCount)],
      ]}
    />
  )
}

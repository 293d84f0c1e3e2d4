/** Asks before one record is erased, and shows what goes with it and what stays. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import type { ErasurePreview, LinkedRecord } from 'stele/portal'
import { eraseConfirmed, previewErasure } from 'stele/portal'
import { dateWords, findRepeating, itemsOf, type Item } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { text as summaryText } from '../text/chart/summary.ts'
import { text } from '../text/records.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import { ConfirmErasure } from './confirm.tsx'
import { forgetChart, forgetRecords, wholeOwnChart } from './own-chart.ts'

interface Preview extends ErasurePreview {
  /** By record id in hex. They come from the records' content, which no node can make up. */
  readonly names: ReadonlyMap<string, string>
  /** The records that stay, and whose own text may repeat the erased one. */
  readonly repeating: readonly LinkedRecord[]
}

const STAYING_SHOWN = 5
const REPEATING_SHOWN = 20

const nameOf = ({ title, date }: Item): string => (date ? `${title} (${dateWords(date)})` : title)

export function EraseRecord(props: {
  readonly item: Item
  readonly onErased: (message: string) => void
  readonly onClose: () => void
}): JSX.Element {
  const { item, onErased, onClose } = props
  const { subject, record, source } = item.resource
  const network = useNetwork()
  const session = useSession()
  const accounts = session.patientAccounts.map(({ account }) => account)
  const own = session.patientAccounts.find(({ account }) => toHex(account.id) === toHex(subject))
  const [count, setCount] = useState(0)
  const load = useLoad(
    async (signal): Promise<Preview> => {
      const found = await previewErasure(own!.client, [record], { accounts, signal })
      const chart = await wholeOwnChart(network, session, { signal, onCount: setCount })
      const items = itemsOf(chart.resources)
      const going = new Set([...found.erased, ...found.closed].map((each) => toHex(each.record)))
      const repeating = findRepeating(items, [item.record])
        .filter((each) => !going.has(each.record))
        .map(({ resource }): LinkedRecord => ({ ...resource, kind: 'record' }))
      const listed = [...found.erased, ...found.closed, ...found.staying, ...repeating]
      const ids = new Set(listed.map((each) => toHex(each.record)))
      const named = items.filter((each) => ids.has(each.record))
      return {
        ...found,
        repeating,
        names: new Map(named.map((each) => [each.record, nameOf(each)])),
      }
    },
    [item.key],
  )

  async function erase({ erased, closed, names, unread }: Preview): Promise<void> {
    // She signs only for what she has seen by name. The custodian destroys the rest.
    const seen = erased.filter((each) => names.has(toHex(each.record)))
    const { erasures } = await eraseConfirmed(own!.client, [record], seen, accounts)
    if (unread.length > 0) forgetChart(session)
    else await forgetRecords(session, [item.resource, ...erased, ...closed])
    onErased(erasures.some(({ waiting }) => waiting) ? text.recordDelayed : text.recordDone)
  }
  const preview = load.value
  return (
    <ConfirmErasure
      title={text.recordQuestion}
      erase={preview && (() => erase(preview))}
      onClose={onClose}
    >
      <p class="written">{text.recordWarning(item.title, source.name)}</p>
      <Loaded load={load} label={text.linked.checking}>
        {(value) => <Consequences {...value} />}
      </Loaded>
      {!preview && count > 0 && <p class="muted">{summaryText.readSoFar(count)}</p>}
      <p>
        {text.linked.otherWords} {text.recordLimits}
      </p>
    </ConfirmErasure>
  )
}

function Consequences(preview: Preview): JSX.Element {
  const { hasLinks, erased, closed, staying, repeating, unread, names } = preview
  const words = text.linked
  if (!hasLinks) return <Note tone="warning">{words.notYet}</Note>
  const erasedIds = new Set(erased.map(({ record }) => toHex(record)))
  const onlyClosed = closed.filter(({ record }) => !erasedIds.has(toHex(record)))
  const isCited = ({ kind }: LinkedRecord): boolean => kind === 'file' || kind === 'drug'
  const isOther = (each: LinkedRecord): boolean => !isCited(each)

  function list(lead: string, records: readonly LinkedRecord[], max?: number): JSX.Element | null {
    if (records.length === 0) return null
    const shown = records.flatMap(({ record }) => names.get(toHex(record)) ?? []).slice(0, max)
    return (
      <div class="stack tight">
        <p class="row-title">{lead}</p>
        <ul aria-label={lead}>
          {shown.map((name, at) => (
            <li key={at} class="written">
              {name}
            </li>
          ))}
          {shown.length < records.length && (
            <li>{words.notShown(records.length - shown.length)}</li>
          )}
        </ul>
      </div>
    )
  }
  return (
    <>
      {list(words.originals, erased.filter(isOther))}
      {list(words.files, erased.filter(isCited))}
      {list(words.closed, onlyClosed)}
      {list(words.repeating, repeating, REPEATING_SHOWN)}
      {list(words.staying, staying.filter(isOther), STAYING_SHOWN)}
      {list(words.stillUsed, staying.filter(isCited), STAYING_SHOWN)}
      {unread.length > 0 && <Note tone="warning">{words.unread}</Note>}
    </>
  )
}

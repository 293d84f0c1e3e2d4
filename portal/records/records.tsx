/** The patient's chart, from all their hospitals. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Item } from 'stele/summary'
import { currentPath } from '../app/router.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { useShown } from '../chart/held-chart.ts'
import { ChartViewer } from '../chart/viewer.tsx'
import { UnheldAccounts } from '../sharing/merges.tsx'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/records.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { joinWords } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Note, Page } from '../ui/page.tsx'
import { ReportMistake } from '../writing/report.tsx'
import { useClosed } from './closed.ts'
import { EraseRecord } from './erase-record.tsx'
import { chosenRecord, forgetChart, ownChart, useFirstPart } from './own-chart.ts'

export default function Records(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const load = useLoad(() => ownChart(network, session), [session])
  const refreshing = useChange('read')
  const [doomed, setDoomed] = useState<Item>()
  const [erasedText, setErasedText] = useState<string>()
  const [firstRecord] = useState(
    currentPath() === '/records/one' ? chosenRecord(session) : undefined,
  )
  const part = useFirstPart(session)
  const chart = useShown(load.value) ?? (load.error === undefined ? part : undefined)
  const closed = useClosed(chart)
  if (chart === undefined) {
    return (
      <Page title={text.title}>
        <Loaded load={load} label={text.opening}>
          {() => null}
        </Loaded>
      </Page>
    )
  }

  const refresh = (): Promise<boolean> =>
    refreshing.run(async () => {
      setErasedText(undefined)
      forgetChart(session)
      await ownChart(network, session)
      load.reload()
    })
  function onErased(message: string): void {
    setErasedText(message)
    load.reload()
  }
  const placesOf = (members: readonly number[]): string =>
    joinWords([...new Set(members)].map((member) => network.institution(member).name))
  return (
    <>
      <ChartViewer
        title={text.title}
        tabTitle={text.title}
        lead={text.lead(placesOf(session.patientAccounts.map(({ member }) => member)))}
        chart={{ ...chart, closed }}
        everyday
        firstRecord={firstRecord}
        actions={
          <>
            <Button to="/records/copy">{text.copy}</Button>
            <Button busy={refreshing.isPending} onClick={refresh}>
              {chartText.refresh}
            </Button>
          </>
        }
        recordActions={(item) =>
          !session.ward && (
            <>
              <ReportMistake key={item.key} item={item} />
              <Button kind="danger" icon="trash" onClick={() => setDoomed(item)}>
                {text.eraseRecord}
              </Button>
            </>
          )
        }
      >
        <ChangeStatus change={refreshing} pending={chartText.refreshing} />
        {erasedText && (
          <div role="alert">
            <Note tone="good">
              <p>{erasedText}</p>
              <Button to="/erase">{text.seeConfirmations}</Button>
            </Note>
          </div>
        )}
        {!session.ward && <UnheldAccounts />}
        {chart.erased.length > 0 && <Note>{text.erasedAt(placesOf(chart.erased))}</Note>}
      </ChartViewer>
      {doomed && (
        <EraseRecord item={doomed} onErased={onErased} onClose={() => setDoomed(undefined)} />
      )}
    </>
  )
}

/** The patient's chart, from all their hospitals. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { eraseRecords, toHex } from 'stele'
import type { Item } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { ChartViewer } from '../chart/viewer.tsx'
import { UnheldAccounts } from '../sharing/merges.tsx'
import { text as chartText } from '../text/chart.ts'
import { text } from '../text/records.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { joinWords } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Note, Page } from '../ui/page.tsx'
import { ReportMistake } from '../writing/report.tsx'
import { ConfirmErasure } from './confirm.tsx'
import { forgetChart, forgetRecord, ownChart, useFirstPart } from './own-chart.ts'

export default function Records(): JSX.Element {
  const [network, session] = [useNetwork(), useSession()]
  const load = useLoad(() => ownChart(network, session), [session])
  const refreshing = useChange('read')
  const [doomed, setDoomed] = useState<Item>()
  const [erasedText, setErasedText] = useState<string>()
  const part = useFirstPart(session)
  const chart = load.value ?? (load.error === undefined ? part : undefined)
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
  async function erase({ resource }: Item): Promise<void> {
    const { client } = session.patientAccounts.find(
      ({ account }) => toHex(account.id) === toHex(resource.subject),
    )!
    const { erasures } = await eraseRecords(client, [resource.record])
    forgetRecord(session, resource)
    setErasedText(erasures.some(({ waiting }) => waiting) ? text.recordDelayed : text.recordDone)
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
        chart={chart}
        everyday
        actions={
          <Button busy={refreshing.isPending} onClick={refresh}>
            {chartText.refresh}
          </Button>
        }
        recordActions={(item) => (
          <>
            <ReportMistake key={item.key} item={item} />
            <Button kind="danger" icon="trash" onClick={() => setDoomed(item)}>
              {text.eraseRecord}
            </Button>
          </>
        )}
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
        <UnheldAccounts />
        {chart.erased.length > 0 && <Note>{text.erasedAt(placesOf(chart.erased))}</Note>}
      </ChartViewer>
      {doomed && (
        <ConfirmErasure
          title={text.recordQuestion}
          erase={() => erase(doomed)}
          onClose={() => setDoomed(undefined)}
        >
          <p class="written">{text.recordWarning(doomed.title, doomed.resource.source.name)}</p>
          <p>{text.recordLimits}</p>
        </ConfirmErasure>
      )}
    </>
  )
}

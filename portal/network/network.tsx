/** The operator's page: nodes, spare capacity, throughput, latency and recent blocks. */
import type { JSX } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { SteleError } from 'stele'
import { MONITOR, NetworkMonitor, type BlockQuery, type NetworkView } from 'stele/portal'
import { useNetwork, usePortal } from '../app/session.ts'
import { text as blockText } from '../text/block.ts'
import { LOCALE } from '../text/common.ts'
import { text } from '../text/staff/network.ts'
import { Button } from '../ui/button.tsx'
import { formatDay, formatNumber } from '../ui/format.ts'
import { LineChart } from '../ui/line-chart.tsx'
import { List, Row, Table } from '../ui/list.tsx'
import { Badge, Card, Facts, Note, Page } from '../ui/page.tsx'
import { PlannedChange } from '../ui/planned-change.tsx'
import { BlockSearch, type OpensBlock } from './block-search.tsx'
import { BlockPage } from './block.tsx'
import { ShareAlarms } from './share-alarms.tsx'
import { Empty, Loading } from '../ui/states.tsx'
import { UpkeepCard } from './upkeep.tsx'

const PAUSE_MS = 2_000
const CLOCK = new Intl.DateTimeFormat(LOCALE, { timeStyle: 'medium' })
const clock = (ms: number): string => CLOCK.format(ms)

interface Shown {
  readonly view: NetworkView
}

function useMeasurements(): { readonly view?: NetworkView; readonly failure?: string } {
  const { network, session } = usePortal()
  const monitor = useMemo(() => {
    const staff = session?.staff
    if (staff?.role !== 'administrator') return new NetworkMonitor(network.client)
    const at = network.institution(staff.member)
    return new NetworkMonitor(network.client, { client: staff.client, at })
  }, [network, session])
  const [state, setState] = useState<ReturnType<typeof useMeasurements>>({})
  useEffect(() => {
    const stop = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const measure = async (): Promise<void> => {
      await monitor.measure(stop.signal).then(
        (view) => setState({ view }),
        (error: unknown) => {
          const isRefused = error instanceof SteleError && error.code === 'RPC_TOKEN_REQUIRED'
          setState((old) => ({ ...old, failure: isRefused ? text.restricted : text.noNode }))
        },
      )
      if (!stop.signal.aborted) timer = setTimeout(measure, PAUSE_MS)
    }
    void measure()
    return () => {
      stop.abort()
      clearTimeout(timer)
    }
  }, [monitor])
  return state
}

export default function NetworkPage(): JSX.Element {
  const { view, failure } = useMeasurements()
  const staff = usePortal().session?.staff
  // The query stays out of the address, because the browser's history would keep a transaction id.
  const [query, setQuery] = useState<BlockQuery>()
  if (query !== undefined)
    return <BlockPage query={query} onOpen={setQuery} onBack={() => setQuery(undefined)} />
  return (
    <Page title={text.title} lead={view && text.updated(clock(view.timeMs))} wide>
      {view && <ShareAlarms view={view} />}
      <PlannedChange />
      {failure !== undefined && (
        <div role="alert">
          <Note tone="danger">{failure}</Note>
        </div>
      )}
      {view === undefined && failure === undefined && <Loading />}
      {view && (
        <div class="columns">
          <Health view={view} />
          <Nodes view={view} />
        </div>
      )}
      {staff?.role === 'administrator' && (
        <UpkeepCard staff={staff} reachableNodes={view?.status.quorum.reachable} />
      )}
      {view && (
        <>
          <Graphs view={view} />
          <Blocks view={view} onOpen={setQuery} />
        </>
      )}
    </Page>
  )
}

function Health({ view: { status, spare } }: Shown): JSX.Element {
  const { reachable, voters, working = reachable, linked = working } = status.quorum
  const isStopped = spare.reading < 0 || status.leader === null
  return (
    <Card title={text.health}>
      <div role="status">
        <Note tone={isStopped ? 'danger' : linked < voters ? 'warning' : 'good'}>
          <p>{working === voters ? text.allUp(voters) : text.someUp(working, voters)}</p>
          {linked < working && <p>{text.brokenLink}</p>}
          {status.leader === null && <p>{text.noLeader}</p>}
        </Note>
      </div>
      <Facts
        items={[
          [text.writing, text.spare(spare.writing)],
          [text.reading, text.spare(spare.reading)],
        ]}
      />
    </Card>
  )
}

function Nodes({ view: { status, roundTripMs } }: Shown): JSX.Element {
  const network = useNetwork()
  return (
    <Card title={text.nodes}>
      <List>
        {status.nodes.map((each) => {
          const { node, member, role, reachable, height, lag, problems: reported } = each
          const { working = reachable } = each
          const answersHere = roundTripMs.has(node)
          const problems = reachable && !answersHere ? [...reported, text.notFromHere] : reported
          const silence = answersHere ? text.cutOff : text.down
          const state = reachable ? text.progress(formatNumber(height ?? 0), lag ?? 0) : silence
          const isCutOff = !reachable && (answersHere || working)
          const tone = !working ? 'danger' : problems.length > 0 ? 'warning' : 'good'
          return (
            <Row
              key={node}
              icon="server"
              tone={tone}
              title={network.institution(member).name}
              detail={text.numbered(node, state)}
              aside={
                <Badge tone={!reachable ? 'danger' : role === 'leader' ? 'good' : 'info'}>
                  {isCutOff ? text.noLink : text.roles[role]}
                </Badge>
              }
            >
              {problems.length > 0 && (
                <Note tone="warning">
                  {problems.map((problem) => (
                    <p key={problem}>{problem.charAt(0).toUpperCase() + problem.slice(1)}</p>
                  ))}
                </Note>
              )}
            </Row>
          )
        })}
      </List>
    </Card>
  )
}

function Graphs({ view: { throughput, latency } }: Shown): JSX.Element {
  return (
    <div class="columns">
      <Card
        title={text.throughput}
        lead={text.throughputLead(MONITOR.stepMs / 1000, MONITOR.blocksAtOnce)}
      >
        <LineChart
          label={text.throughput}
          series={[{ name: text.transactions, points: throughput }]}
          unit={text.perSecond}
          formatWhen={clock}
          fromZero
        />
      </Card>
      <Card title={text.latency} lead={text.latencyLead}>
        <LineChart
          label={text.latency}
          series={[
            { name: text.median, points: latency.median },
            { name: text.slowest, points: latency.slowest },
          ]}
          unit={text.ms}
          formatWhen={clock}
          fromZero
        />
      </Card>
    </div>
  )
}

function Blocks({ view: { blocks, status }, onOpen }: Shown & OpensBlock): JSX.Element {
  const network = useNetwork()
  const rows = blocks.map(({ height, timeMs, transactions, proposer, final }) => {
    const member = status.nodes.find(({ node }) => node === proposer)?.member
    return [
      <Button
        kind="quiet"
        label={blockText.open(formatNumber(height))}
        onClick={() => onOpen({ height })}
      >
        {formatNumber(height)}
      </Button>,
      `${formatDay(timeMs)}, ${clock(timeMs)}`,
      formatNumber(transactions),
      member === undefined ? text.formerNode : network.institution(member).name,
      final ? text.final : text.committed,
    ]
  })
  return (
    <Card title={text.blocks} lead={text.blocksLead}>
      <BlockSearch onOpen={onOpen} />
      {rows.length === 0 ? (
        <Empty icon="inbox" title={text.noBlocks} />
      ) : (
        <Table label={text.blocks} columns={text.blockColumns} rows={rows} />
      )}
    </Card>
  )
}

/** The administrator's card on the Network page: packs at risk, backups and certificates. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import type { Client } from 'stele'
import { getUpkeep } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { upkeepText as text } from '../text/staff/network.ts'
import type { IconName } from '../ui/icon.tsx'
import { List, Row } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Badge, Card, Note } from '../ui/page.tsx'
import { Loading } from '../ui/states.tsx'
import {
  describeBackup,
  describeCertificate,
  describePacks,
  type Finding,
} from './upkeep-findings.ts'

/** Each request makes the node ask every voter, so it is rarer than the page's measurements. */
const PAUSE_MS = 15_000
const TIMEOUT_MS = 20_000
const UNKNOWN: Finding = { verdict: 'unknown', detail: text.notAsked }

interface UpkeepProps {
  readonly staff: { readonly client: Client; readonly member: number }
  /** When this changes, the figures are fetched again at once. */
  readonly reachableNodes: number | undefined
}

export function UpkeepCard({
  staff: { client, member },
  reachableNodes,
}: UpkeepProps): JSX.Element {
  const network = useNetwork()
  // A failure is a result too, so that it replaces the earlier figures.
  const { value: result, reload } = useLoad(
    async (stop) => {
      const signal = AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS)])
      const [settled] = await Promise.allSettled([
        getUpkeep(client, network.institution(member), { signal }),
      ])
      return settled
    },
    [client, member, reachableNodes],
  )
  useEffect(() => {
    if (result === undefined) return undefined
    const timer = setTimeout(reload, PAUSE_MS)
    return () => clearTimeout(timer)
  }, [result])

  const upkeep = result?.status === 'fulfilled' ? result.value : undefined
  return (
    <Card title={text.title} lead={text.lead}>
      {result?.status === 'rejected' && <Note tone="warning">{text.noAnswer}</Note>}
      {result === undefined ? (
        <Loading />
      ) : (
        <List>
          <Figure icon="key" title={text.packs} finding={upkeep && describePacks(upkeep.packs)} />
          <Figure
            icon="download"
            title={text.backup}
            finding={upkeep && describeBackup(upkeep.backup)}
          />
          <Figure
            icon="lock"
            title={text.nodeCertificate}
            finding={upkeep && describeCertificate(upkeep.nodeCertificate)}
          />
          <Figure
            icon="lock"
            title={text.gatewayCertificate}
            finding={upkeep && describeCertificate(upkeep.gatewayCertificate)}
          />
        </List>
      )}
    </Card>
  )
}

interface FigureProps {
  readonly icon: IconName
  readonly title: string
  readonly finding: Finding | undefined
}

function Figure({ icon, title, finding = UNKNOWN }: FigureProps): JSX.Element {
  const { verdict, detail } = finding
  const tone = verdict === 'unknown' ? 'warning' : verdict
  const badge = <Badge tone={tone}>{text.verdicts[verdict]}</Badge>
  return <Row icon={icon} tone={tone} title={title} detail={detail} aside={badge} />
}
